# Lets ZooKeeper load a copy of the data before a recovery stops anything, and reads from that copy as a client would; see load.ts.
# The copy is in the test folder of src/node/shell/damage_tests.sh, which is open as descriptor 6.

# JAVA CLASSPATH JVM DAMAGE CONFIG AUTH [BACKUP]: prints the last zxid that ZooKeeper finds in the node's data, or in the file BACKUP.
#   JVM      the server's Java flags
#   DAMAGE   a pattern for the errors that prove damaged data
#   AUTH     the operator's file with the super user's credentials, or empty
zk_load() {
	load_java=$1 load_class_path=$2 load_auth_file=$6
	# That file must hold a scheme and credentials, such as `digest super:PASSWORD`.
	if [ -n "$load_auth_file" ] && ! quorate_read "$load_auth_file" 2>/dev/null | grep -q '. .'; then
		quorate_fail "cannot read $load_auth_file, the credentials for changing members: copy that file from a member"
		return
	fi
	zk_can_run "$load_java" "$load_class_path" && (zk_load_copy "$@")
}

# Takes the arguments of zk_load. zk_history says which files count; see zk_history_files.
# Reads: dir, unit (from the caller); zk_login_flags (from zk_server_login); zk_refusal (from zk_answers_client).
zk_load_copy() {
	try_java=$1 try_class_path=$2 try_jvm=$3 try_damage=$4 try_config=$5 try_backup=${7-}
	zk_copy=/proc/self/fd/6/data
	if [ -n "$try_backup" ]; then
		quorate_test_folder || return
		zk_unpack_backup "$try_backup" "$zk_copy" || return
	else
		zk_history_files "$dir" >/dev/null || return
		quorate_test_copy zk_files_to_load 65536 || return
		zk_cut_copy "$zk_copy" || return
	fi
	echo 1 >"$zk_copy/myid" || return
	zk_server_login "$try_jvm" "$unit" "$dir" || return
	zk_client_settings "$try_config" "$zk_copy" || return

	zk_test_start zk_answers_client "$try_java" "$try_class_path" "$try_jvm $zk_login_flags" "$try_damage" "$try_config"
	try_status=$?
	if [ "$try_status" != 0 ]; then
		zk_judge_failed_load "$try_status"
		return
	fi
	if [ -n "$zk_refusal" ]; then
		quorate_fail "ZooKeeper has loaded a copy of the data, but Quorate cannot read from it: $zk_refusal"
		return
	fi

	# A new leader writes a snapshot, and names it after the last transaction that it has loaded (ZooKeeperServer.loadData).
	quorate_reclaim "$zk_copy" || return
	cd -- "$zk_copy/version-2" || return
	try_last_zxid=$(zk_zxid "$(zk_newest snapshot | head -n 1)") || return
	# In the recovery, each start writes another snapshot beside the last one. Only now is their size known, so test the room for it.
	zk_drop_superseded "$zk_copy" || return
	quorate_runner_room "$zk_copy" "$(zk_snapshot_kib "$zk_copy")" || return
	printf 'ZooKeeper serves the copy at zxid 0x%x\n' "$try_last_zxid"
}

# Reads: dir (from the caller).
zk_files_to_load() (
	needed=$(zk_history_files "$dir") && zk_copy_list "$needed"
)

# STATUS: returns the status of a load whose start has failed with STATUS.
zk_judge_failed_load() {
	case $1 in
	# The test could not run, as for a lack of memory or disk space.
	2) return 1 ;;
	4)
		quorate_fail "ZooKeeper rejects the snapshot file, although its checksum is right. Use an older backup, or move that file off the disk"
		return 3
		;;
	esac
	zk_explain_large_record
	return "$1"
}

# JVM UNIT DIR: sets zk_login_flags, the Java flags with which the copy accepts Quorate's SASL login. The copy never requires a login,
# but it would reject one with a password that it does not know. So it needs the server's file of users (JAAS).
zk_server_login() {
	login_jvm=$1 login_unit=$2 login_dir=$3
	zk_login_flags='-Dzookeeper.sessionRequireClientSASLAuth=false -Dzookeeper.enforce.auth.enabled=false'
	zk_by_login || return 0

	# Find the flag that names that file: in JVM, in the running process, or in the unit, in this order.
	login_users_flag=$({
		printf '%s\n' "$login_jvm"
		quorate_java_process_words "$login_unit" "$login_dir" | tac
		start_awk "$(start_properties 5 "$login_unit")" 'BEGIN { print substitute(start); printVariables() }'
	} 2>/dev/null | grep -oE -e "-Djava\.security\.auth\.login\.config=/[^ \"';]+" | head -n 1)
	if [ -n "$login_users_flag" ]; then
		zk_login_flags="$zk_login_flags -Dzookeeper.fips-mode=false $login_users_flag"
		return 0
	fi
	quorate_warn "the login was not tested, because neither options.jvm nor $login_unit names the server's JAAS file"
	# The queries that follow make no login.
	zk_by_login() { false; }
}

# CONFIG COPY: writes COPY/zoo.cfg, with the settings of CONFIG that decide which clients are admitted. Sets zk_port to the port at
# which the copy takes Quorate's client.
zk_client_settings() {
	client_config=$1 client_copy=$2
	zk_port=2181 client_keys=fips-mode
	if zk_by_login; then client_keys="$client_keys|authProvider\\."; fi
	if zk_by_tls; then
		if ! grep -qs '^[[:blank:]]*ssl\.trustStore\.location' -- "$client_config"; then
			quorate_warn "TLS for clients was not tested, because $client_config does not configure it yet"
			# With this variable, the queries that follow use neither TLS nor a login.
			zk_replaying=yes
			return 0
		fi
		zk_port=2281 client_keys="$client_keys|ssl\\."
	fi

	{
		if [ -e "$client_config" ]; then quorate_read "$client_config" | grep -E "^[[:blank:]]*($client_keys)"; fi
		if [ "$zk_port" = 2281 ]; then
			# The certificate does not name the loopback address, so names are not verified.
			printf '%s\n' secureClientPort=2281 ssl.hostnameVerification=false ssl.clientHostnameVerification=false \
				serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
		fi
	} >"$client_copy/zoo.cfg"
}

# PID: succeeds once the copy is the leader. It then tries five times to read in a session, as a node check does, and sets zk_refusal
# to the error, or to nothing.
# Reads: zk_port (from zk_client_settings).
zk_answers_client() {
	quorate_listens "$1" '' 2888 || return
	(zk_replaying=yes && quorate_runner_inside zk_word 127.0.0.1 2181 srvr) | grep -q '^Mode: leader' || return
	for _ in 1 2 3 4 5; do
		# The answer to the read has the request's number 2 (4 bytes), a zxid (8), and the error code 0 (4).
		if zk_refusal=$({
			quorate_runner_inside zk_session 127.0.0.1 "$zk_port" | od -An -v -tx1 | tr -d '\n' | grep -qE ' 00 00 00 02( ..){8}( 00){4}'
		} 2>&1); then
			zk_refusal=''
			return 0
		fi
		sleep 1
	done
	zk_refusal=${zk_refusal:-it gave no answer to a read}
}
