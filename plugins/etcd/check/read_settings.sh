# Reads the settings that etcd runs with, for the node check; see read_settings.ts.

# ENVFILE PID: as etcd_told_process, but the same run of sed also copies etcd's lines of ENVFILE to env.out, which saves a process.
# sed reads ENVFILE first. The first line with a NUL byte belongs to the process, and the hold space remembers that from then on.
# Lines that end with a backslash are joined. If the file's last line does, sed exits with 3, and the caller reads both separately.
etcd_told_both() {
	echo process
	etcd_first='x;/./{x;b process
};x;/\x00/{h;b process
};/^[[:space:]]*(ETCD_|DAEMON_ARGS=)/{:more
/\\$/{$!{N;/\x00/q3;b more
};};w env.out
};d;:process
' quorate_filter_process "$2" etcd_told "$1"
}

# Reads lines of KEY=VALUE, and sets the settings that the check itself needs.
etcd_effective() {
	used='' wal='' etcd_urls='' etcd_cluster='' etcd_force='' etcd_peer_crl='' etcd_client_crl='' etcd_log='' etcd_advertised=''
	etcd_metrics_urls='' etcd_peer_urls='' etcd_http_urls='' etcd_whitelist='' etcd_auth_token=''
	while IFS='=' read -r key value; do
		case $key in
		ETCD_DATA_DIR) used=$value ;;
		ETCD_WAL_DIR) wal=$value ;;
		ETCD_LISTEN_CLIENT_URLS) etcd_urls=$value ;;
		ETCD_LISTEN_CLIENT_HTTP_URLS) etcd_http_urls=$value ;;
		ETCD_HOST_WHITELIST) etcd_whitelist=$value ;;
		ETCD_LISTEN_PEER_URLS) etcd_peer_urls=$value ;;
		ETCD_LISTEN_METRICS_URLS) etcd_metrics_urls=$value ;;
		ETCD_ADVERTISE_CLIENT_URLS) etcd_advertised=$value ;;
		# A member that joins reads an amended copy of its file from this descriptor (settings/join_wrapper.sh).
		ETCD_CONFIG_FILE) [ "$value" = /dev/fd/9 ] || etcd_config=$value ;;
		ETCD_FORCE_NEW_CLUSTER) etcd_force=$value ;;
		ETCD_INITIAL_CLUSTER) etcd_cluster=$value ;;
		ETCD_PEER_CRL_FILE) etcd_peer_crl=$value ;;
		ETCD_CLIENT_CRL_FILE) etcd_client_crl=$value ;;
		ETCD_AUTH_TOKEN) etcd_auth_token=$value ;;
		ETCD_LOG_OUTPUTS) etcd_log=${value%%,*} ;;
		esac
	done
}

# With a config file etcd ignores all flags and variables.
# Reads: dir, etcd_config, unit (from the caller); etcd_force (from etcd_effective); pid (from etcd_nested).
# Reads: etcd_record (from etcd_has_start_record).
etcd_from_config() {
	etcd_file=$etcd_config
	case $etcd_file in
	*\$*) ;;
	/*) tell config-file "$etcd_file" ;;
	*) etcd_find_relative_config ;;
	esac
	ask config 0 etcd_config_told "$etcd_file"
	etcd_effective <config.out
	case $etcd_force in [tT][rR][uU][eE] | [yY][eE][sS] | [oO][nN] | [yY]) tell forced "$etcd_config" ;; esac
	[ -n "$pid" ] || return 0
	# The file may have been edited since the process was started (moves.ts).
	if etcd_moved "$used" "$dir" "$dir/member/snap/db"; then tell moves "data-dir: $used" && used=''; fi
	if etcd_moved "$wal" "$dir/member/wal" "$dir/member/wal"; then tell moves "wal-dir: $wal" && wal=''; fi
	if etcd_has_start_record "$unit" "$pid"; then ask config 0 sed 1d -- "$etcd_record"; fi
}

# Sets etcd_file to the config file, whose path is relative. A script may change the directory, so the file of a stopped member
# counts only if it exists.
# Reads: etcd_config, unit (from the caller); pid (from etcd_nested).
etcd_find_relative_config() {
	if [ -n "$pid" ]; then
		etcd_file=/proc/$pid/cwd/$etcd_config
	else
		etcd_file=$(sv_value "$unit" WorkingDirectory)/$etcd_config
	fi
	if [ -f "$etcd_file" ]; then tell config-file "$(readlink -f -- "$etcd_file")"; else etcd_file=$etcd_config; fi
}

# CONFIGURED EXPECTED OPEN: the config file names another directory than expected, although the process has OPEN open.
# Reads: pid (from etcd_nested).
etcd_moved() {
	case $1 in '') return 1 ;; /*) ;; *) set -- "/proc/$pid/cwd/$1" "$2" "$3" ;; esac
	[ ! "$1" -ef "$2" ] || return 1
	for etcd_fd in "/proc/$pid"/fd/*; do [ ! "$etcd_fd" -ef "$3" ] || return 0; done
	return 1
}

# The process has a flag, or a variable that is not in the environment file.
etcd_beyond_file() {
	etcd_keys=' ETCD_NAME ETCD_DATA_DIR '
	while IFS='=' read -r key value; do etcd_keys="$etcd_keys${key##*[[:space:]]} "; done <env.out
	while IFS='=' read -r key value; do
		case $key in --*) return 0 ;; ETCD_*) case $etcd_keys in *" $key "*) ;; *) return 0 ;; esac ;; esac
	done <told.out
	return 1
}
