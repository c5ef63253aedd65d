# The preflight (S12): proves that etcd can start on a node before a member is removed for it; see preflight.ts.

# UNIT FILE PEERS KEY=VALUE…: etcd would start here with these settings and join PEERS, the peer URLs of members: one of them
# answers this node and trusts its certificate, and etcd serves when UNIT starts it once, alone.
# Reads: quorate_cannot (from etcd_preflight_files); trial_shown (from quorate_unit_show); trial_why (from quorate_can_try).
# Reads: etcd_node (from plugins/etcd/preflight/preflight.ts).
etcd_try() (
	unit=$1 file=$2 peers=$3 called=etcd client_cert='' peer_cert='' peer_key='' peer_ca=''
	shift 3
	for pair; do
		case $pair in
		ETCD_NAME=*) node=${etcd_node:-${pair#*=}} name=${pair#*=} ;;
		ETCD_DATA_DIR=*) dir=${pair#*=} ;;
		ETCD_INITIAL_ADVERTISE_PEER_URLS=*) peer=${pair#*=} ;;
		ETCD_ADVERTISE_CLIENT_URLS=*) client=${pair#*=} ;;
		ETCD_CERT_FILE=*) client_cert=${pair#*=} ;;
		ETCD_PEER_CERT_FILE=*) peer_cert=${pair#*=} ;;
		ETCD_PEER_KEY_FILE=*) peer_key=${pair#*=} ;;
		ETCD_PEER_TRUSTED_CA_FILE=*) peer_ca=${pair#*=} ;;
		esac
	done
	# The test start gets all URLs. The first of each list is the one at which Quorate reaches the member.
	etcd_own_peers=$peer peer=${peer%%,*} client=${client%%,*}
	quorate_unit_show || exit
	etcd_shown=$trial_shown
	case $etcd_shown in *LoadState=loaded*) ;; *) quorate_refuse "there is no unit $unit on $node" "install etcd on $node"; exit ;; esac
	quorate_unit_fits && etcd_data_there || exit
	{ etcd_ports_free && etcd_certified "$peer_cert" "$peer" && etcd_certified "$client_cert" "$client" && etcd_reaches_one; } &
	etcd_known=$! etcd_ready=''
	# The test start is prepared meanwhile. A refusal must be the last output.
	quorate_trial || exit
	! { quorate_can_try && etcd_preflight_files "$@"; } 2>/dev/null || etcd_ready=yes
	wait "$etcd_known" || exit
	if [ -n "$etcd_ready" ]; then etcd_preflight_start; else etcd_preflight_skipped "${quorate_cannot:-${trial_why:-its files cannot be written}}"; fi
)

# WHY: that is no reason to refuse, unless the join needs the same mechanism (settings/join_wrapper.sh).
# Reads: etcd_flags (from etcd_data_there or etcd_start_alone); etcd_shown, file, quorate_cannot (from the caller).
# Reads: nl (from etcd_read_unit); node, unit (from etcd_try).
etcd_preflight_skipped() {
	case $etcd_flags in
	*"$nl--config-file="* | *"${nl}ETCD_NAME="* | *"${nl}ETCD_INITIAL_"*) set -- "$1" told ;;
	esac
	case $etcd_shown in *"$file"*) ;; *) set -- "$1" told ;; esac
	[ -n "$quorate_cannot" ] && [ $# -gt 1 ] || { quorate_warn "whether etcd starts on $node is not known: $1"; return 0; }
	quorate_refuse "$unit does not let $file tell etcd on $node which cluster to join, and it cannot be told otherwise: $1" "let $unit read its settings from $file"
}

# KEY=VALUE…: writes what the test start needs.
# Reads: client, file, peer (from the caller); etcd_own_peers, unit (from etcd_try); value (from etcd_pick).
# Reads: etcd_flags (from etcd_data_there or etcd_start_alone); etcd_mounts (from etcd_stand_in); nl (from etcd_read_unit).
# Reads: quorate_host (from quorate_endpoint); trial_dir (from quorate_trial).
# Reads: etcd_config_edits (from plugins/etcd/settings/config_file/edit.ts).
etcd_preflight_files() {
	quorate_trial_files || return
	etcd_flagged=' ' etcd_changed=''
	for pair; do
		case $etcd_flags in *"$nl${pair%%=*}="*) etcd_flagged="$etcd_flagged${pair%%=*} " && continue ;; esac
		etcd_value "${pair%%=*}"
		[ "$value" = "${pair#*=}" ] || etcd_changed=$etcd_changed$pair$nl
	done
	trial_env=$trial_dir/env
	if [ -e "$file" ]; then (umask 077 && quorate_read "$file" >"$trial_env"); else : >"$trial_env"; fi || return
	# Nobody else reads that copy. What is written may come from the file itself.
	quorate_write() { etcd_text=$(cat) && printf '%s\n' "$etcd_text" >"$1"; }
	case $etcd_flags in
	# The wrapper edits a copy of the config file. Its key `name` is a word in many errors.
	*"$nl--config-file="*) etcd_changed=$(printf '%s\n' "${etcd_config_edits-}" | sed /^name=/d) ;;
	*) etcd_write "$unit" "$trial_env" "$@" || return ;;
	esac
	etcd_hello='echo quorate-reached $$ >&2'
	etcd_stand_in_alone "$@" || return
	[ -x "$trial_dir/etcd" ] || { quorate_cannot="no program may run in /var/lib/quorate"; return 1; }
	set --
	for etcd_url in $(printf '%s\n' "${etcd_own_peers:-$peer},$client" | tr , ' '); do
		quorate_endpoint "$etcd_url" && set -- "$@" "$quorate_host" || return
	done
	quorate_trial_unit "Type=notify
NotifyAccess=all
RuntimeMaxSec=10
$etcd_mounts" "$@"
}

# KEY=VALUE…: writes the wrapper that turns a start with these changes into a cluster of one. Sets etcd_for_test to the settings that
# the real start will not have.
# Reads: dir, etcd_own_peers (from etcd_try); etcd_also (from etcd_start_alone); etcd_flags (from etcd_data_there or etcd_start_alone).
# Reads: name, peer (from the caller); quorate_log_dir (from src/node/shell.ts); trial_dir (from quorate_trial).
etcd_stand_in_alone() {
	# It elects itself within milliseconds. Times that etcd would reject stay, so that it does reject them.
	etcd_fast=''
	! etcd_has_valid_times "$@" || etcd_fast=yes
	# etcd rejects log rotation without a log file.
	etcd_rotation=''
	! etcd_has_setting ETCD_ENABLE_LOG_ROTATION "$@" || etcd_rotation=ETCD_ENABLE_LOG_ROTATION=false
	# etcd ignores a repeated flag whose URL is already in the list (UniqueURLs.Set), so another URL empties the list first.
	etcd_reset=''
	! etcd_pick "$etcd_flags" ETCD_INITIAL_ADVERTISE_PEER_URLS || etcd_reset=ETCD_INITIAL_ADVERTISE_PEER_URLS=http://localhost:1
	etcd_alone=''
	for etcd_url in $(printf '%s\n' "${etcd_own_peers:-$peer}" | tr , ' '); do etcd_alone=$etcd_alone${etcd_alone:+,}$name=$etcd_url; done
	set -- ${etcd_reset:+"$etcd_reset"} "ETCD_INITIAL_ADVERTISE_PEER_URLS=${etcd_own_peers:-$peer}" "ETCD_INITIAL_CLUSTER=$etcd_alone" \
		${etcd_also:+"$etcd_also"} ETCD_INITIAL_CLUSTER_STATE=new ${etcd_fast:+ETCD_HEARTBEAT_INTERVAL=1 ETCD_ELECTION_TIMEOUT=10} \
		ETCD_LOG_OUTPUTS=stderr ${etcd_rotation:+"$etcd_rotation"} ${quorate_log_dir:+"ETCD_WAL_DIR=$dir/member/wal"}
	etcd_for_test=$(printf '%s\n' "$@")
	etcd_stand_in "$trial_dir" etcd-trial "ETCD_NAME=$name" "$@"
}

# KEY KEY=VALUE…: with these changes, the next start has a value for KEY.
# Reads: etcd_flags (from etcd_data_there or etcd_start_alone); value (from etcd_pick).
# Reads: etcd_config_file (from plugins/etcd/settings/config_file/edit.ts).
etcd_has_setting() (
	key=$1
	shift
	if etcd_pick "$etcd_flags" --config-file; then
		etcd_config_next "${etcd_config_file:-$value}" 2>/dev/null | grep -q "^$key="
		exit
	fi
	case " $* " in *" $key="*) exit 0 ;; esac
	etcd_pick "$etcd_flags" "$key" || etcd_value "$key"
	[ -n "$value" ]
)

# KEY=VALUE…: with these changes, the election timeout is at least five heartbeats and at most 50 s (embed.Config.Validate).
# Reads: etcd_flags (from etcd_data_there or etcd_start_alone); nl (from etcd_read_unit); value (from etcd_pick).
# Reads: etcd_config_file (from plugins/etcd/settings/config_file/edit.ts).
etcd_has_valid_times() (
	strongest=$nl
	for pair; do strongest=$strongest$pair$nl; done
	if etcd_pick "$etcd_flags" --config-file; then
		strongest=$nl$(etcd_config_next "${etcd_config_file:-$value}" 2>/dev/null)$nl assigned=''
	else
		strongest=$strongest$etcd_flags
	fi
	etcd_pick "$strongest" ETCD_HEARTBEAT_INTERVAL || etcd_value ETCD_HEARTBEAT_INTERVAL
	heartbeat=${value:-100}
	etcd_pick "$strongest" ETCD_ELECTION_TIMEOUT || etcd_value ETCD_ELECTION_TIMEOUT
	election=${value:-1000}
	case /$heartbeat/$election in */0* | *[!0-9/]* | */*/*/*) exit 1 ;; esac
	[ "$election" -le 50000 ] && [ "$heartbeat" -le $((election / 5)) ]
)

# Starts that unit, checks it, and stops it.
# Reads: node, unit (from etcd_try); quorate_cannot, trial_said, trial_why (from quorate_trial_tells).
# Reads: trial_dir, trial_unit (from quorate_trial); trial_scratch (from quorate_trial_files).
etcd_preflight_start() {
	etcd_code=0 etcd_elsewhere='' etcd_deaf='' etcd_pid=''
	quorate_trial_start || etcd_code=$?
	if [ "$etcd_code" = 0 ]; then
		[ -e "$trial_scratch/member" ] || etcd_elsewhere=yes
		etcd_pid=$(sed -n 's/^quorate-reached //p' "$trial_dir/log" | tail -n 1)
		# The last one that was started may only have printed its version, or have another number there.
		etcd_hears "$etcd_pid" || etcd_hears "$(sv_value "$trial_unit" MainPID)"
	fi
	if [ "$etcd_code" = 0 ] && [ -n "$etcd_pid" ] && [ -z "$etcd_elsewhere$etcd_deaf" ]; then
		quorate_trial_well
	elif ! quorate_trial_tells "$etcd_code" quorate-reached; then
		if etcd_wrote_elsewhere; then etcd_refuse_elsewhere; else etcd_preflight_skipped "${quorate_cannot:-$trial_why}"; fi
	elif [ "$etcd_code" != 0 ]; then
		case $trial_said in *'multiple discovery'*) etcd_preflight_skipped "it uses discovery"; return ;; esac
		etcd_explain_failure "$(etcd_error)"
	elif [ -n "$etcd_elsewhere" ]; then
		etcd_refuse_elsewhere
	elif [ -n "$etcd_deaf" ]; then
		quorate_refuse "etcd on $node does not listen at $etcd_deaf when $unit starts it" "correct its listen URLs in $unit, or in the files that it reads"
	fi
}

# ERROR: reports a failed test start. The node is not at fault if etcd objects to a setting that Quorate has changed.
# Reads: etcd_changed (from etcd_preflight_files); etcd_for_test (from etcd_stand_in_alone); node, unit (from etcd_try).
etcd_explain_failure() {
	if etcd_key=$(etcd_named_in "$1" "$etcd_for_test"); then
		quorate_cannot=''
		etcd_preflight_skipped "etcd rejects $etcd_key, which Quorate has changed only for the test: $1"
	elif etcd_key=$(etcd_named_in "$1" "$etcd_changed"); then
		quorate_refuse "etcd does not start on $node with the value that Quorate gives to $etcd_key: $1" \
			"correct it in the config (options.env, or the option that it follows from); no member was touched"
	else
		quorate_refuse "etcd does not start on $node when $unit starts it: $1" \
			"correct that on $node; no member was touched, and the next run tries again"
	fi
}

# ERROR PAIRS: prints the first KEY of these lines KEY=VALUE that ERROR names: by its variable or flag, or by a distinctive value. An error
# with a path or an address is about the node's files or network.
etcd_named_in() {
	printf '%s\n' "$2" | while IFS='=' read -r key value; do
		flag=$(printf '%s\n' "${key#ETCD_}" | tr A-Z_ a-z-)
		case $key=$value in
		= | ETCD_NAME=*) continue ;;
		*/* | ETCD_INITIAL_* | ETCD_LOG_OUTPUTS=*) value=$key ;;
		*=??????*) ;;
		*) value=$key ;;
		esac
		case " $1 " in *"$key"* | *"-$flag"[!a-z-]* | *" $flag"[!a-z-]* | *"$value"*) printf '%s\n' "$key" ;; esac
	done | grep -m 1 .
}

# Only $dir is writable in the test start, so etcd has tried to use another data directory.
# Reads: dir (from etcd_try); trial_said (from quorate_trial_tells).
etcd_wrote_elsewhere() {
	etcd_path=$(printf '%s\n' "$trial_said" | sed -n 's/.*cannot access data directory: [a-z]* \([^:]*\): read-only file system.*/\1/p' | tail -n 1)
	case $etcd_path/ in / | "${dir%/}"/*) return 1 ;; esac
}

# A reinstalled host has the unit of its package, which may not read the file that the other members use.
# Reads: dir, node, unit (from etcd_try); etcd_list (from etcd_data_there or etcd_start_alone).
# Reads: etcd_shown (from etcd_try or etcd_start_alone); file (from the caller).
etcd_refuse_elsewhere() {
	case $etcd_shown$etcd_list in
	*"$file"*) etcd_fix="name the same place in options.dataDir and in $unit" ;;
	*) etcd_fix="name the same place in options.dataDir and in $unit, or add EnvironmentFile=-$file to $unit on $node" ;;
	esac
	quorate_refuse "$unit lets etcd on $node keep its data elsewhere than in $dir" "$etcd_fix"
}

# PID: listens at both URLs. Otherwise etcd_deaf is the first at which it does not.
# Reads: client, peer (from the caller); quorate_host, quorate_port (from quorate_endpoint).
etcd_hears() {
	etcd_deaf=''
	for etcd_url in "$peer" "$client"; do
		quorate_endpoint "$etcd_url"
		etcd_at=$(quorate_address "$quorate_host")
		quorate_listens "$1" "$etcd_at" "$quorate_port" || etcd_hears_indirectly "$1" || { etcd_deaf=$etcd_url; return 1; }
	done
}

# PID: etcd_at is not the address at which other hosts arrive, and etcd listens on one that is no loopback address. That is so behind
# NAT or a load balancer, and where /etc/hosts resolves the host's own name to 127.0.1.1.
# Reads: etcd_at (from etcd_hears); quorate_host, quorate_port (from quorate_endpoint).
etcd_hears_indirectly() {
	case $quorate_host/$etcd_at in
	localhost/* | 127.* | */*:* | */) return 1 ;;
	*/127.*) ;;
	*) ! sed -n '/\/32 host LOCAL/{g;s/^.* //p;};/--/h' /proc/net/fib_trie | grep -qxF -- "$etcd_at" || return ;;
	esac
	quorate_listens_at "$1" '.{6}([^7].|7[^F])' "$(printf %04X "$quorate_port")"
}

# The last line of etcd's output that reports an error, or else its last line.
# Reads: trial_said (from quorate_trial_tells).
etcd_error() {
	etcd_lines=$(printf '%s\n' "$trial_said" | sed '/^quorate-/d')
	printf '%s\n' "$etcd_lines" | sed -nE '/"level":"(error|fatal|panic)"| [CE] \| |failed to verify flags|^(error|conflicting|panic:|flag provided)|ermission denied|No such file/p' |
		tail -n 1 | sed -E 's/^[0-9: .-]+[CE] \| //;s/,?"stacktrace".*//;s/^\{.*"msg":"//;s/",?"error":"/: /;s/\\?"|\}$//g' | cut -c 1-500 | grep . ||
		printf '%s\n' "$etcd_lines" | tail -n 1 | cut -c 1-500
}
