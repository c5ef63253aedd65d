# The preflight (S12): proves that ZooKeeper can start on a node before a member is removed for it; see preflight.ts.

# NODE SERVICE UNIT DIR CONFIG QUORUMPORT SERVER PEERS DEFAULTS KEY=VALUE…: this node reaches one of PEERS, the election ports of members,
# and UNIT starts ZooKeeper there once, as SERVER alone, with these keys in CONFIG, and with DEFAULTS where it has none of its own.
zk_try() (
	node=$1 unit=$3 dir=$4 called=ZooKeeper file=/var/lib/quorate/$2/java.env
	zk_quorum=$6 zk_line=$7 zk_peers=$8 zk_words=$9
	zk_config=$(quorate_real_path "$5") || exit
	shift 9
	quorate_unit_show && quorate_unit_fits && quorate_reaches_one "member at its election port: $zk_peers" members $zk_peers &&
		quorate_trial || exit
	if quorate_can_try && zk_preflight_files "$@"; then zk_preflight_start; else zk_preflight_skipped "${trial_why:-its files cannot be written}"; fi
)

# WHY: that is no reason to refuse.
zk_preflight_skipped() {
	quorate_warn "whether ZooKeeper starts on $node is not known: ${quorate_cannot:-$1}"
}

# KEY=VALUE…: writes what the test start needs: an ensemble of this server alone, which elects itself at once. It has no admin server:
# where another program has that one's port, ZooKeeper serves without it (QuorumPeer.start).
zk_preflight_files() {
	zk_after='' zk_type='' preflight_fill=zk_preflight_data
	# In the background, ZooKeeper would write its errors to a file, which is read-only in a test start.
	zk_foreground=$(printf '%s\n' "$trial_text" | sed -E '/^[[:blank:]]*ExecStart[[:blank:]]*=/!b
		s/(zkServer\.sh( +--config +[^ ]+)?) +start( |$)/\1 start-foreground\3/;s/(zookeeper-server-start(\.sh)?) +-daemon /\1 /')
	[ "$zk_foreground" = "$trial_text" ] || trial_text=$zk_foreground zk_type='
Type=simple'
	# One file can only be mounted over another.
	[ -e "$zk_config" ] || {
		quorate_near "${zk_config%/*}"
		zk_made=${quorate_path#"$quorate_near"}
		zk_quoted=$(quorate_script_word "$zk_config")
		zk_after="[ -s $zk_quoted ] || rm -f -- $zk_quoted
(cd -- $(quorate_script_word "$quorate_near") && rmdir -p -- $(quorate_script_word "${zk_made#/}")) 2>/dev/null"
	}
	quorate_trial_files "$zk_after" && { [ -e "$zk_config" ] || { mkdir -p -- "${zk_config%/*}" && quorate_create "$zk_config" :; }; } &&
		quorate_copy "$zk_config" "$trial_dir/zoo.cfg" &&
		sed -i -E '/^[[:space:]]*(dynamicConfigFile|peerType|(group|weight)\.[0-9]+)[[:space:]]*[=:]/d' -- "$trial_dir/zoo.cfg" &&
		zk_defaults "$trial_dir/zoo.cfg" $zk_words && quorate_set_keys "$trial_dir/zoo.cfg" "$@" &&
		quorate_set_keys "$trial_dir/zoo.cfg" admin.enableServer=false ${quorate_log_dir:+"dataLogDir=$dir"} && zk_servers "$trial_dir/zoo.cfg" "$zk_line" 1 &&
		chmod --reference="$trial_real" /proc/self/fd/6/ && zk_server "$zk_line" &&
		quorate_trial_unit "BindReadOnlyPaths=$(quorate_unit_word "$trial_dir/zoo.cfg"):$(quorate_unit_word "$zk_config")$zk_type" "$zk_host"
}

# Fills the empty data directory of the preflight.
zk_preflight_data() {
	echo 1 >/proc/self/fd/6/myid && : >/proc/self/fd/6/initialize && mkdir /proc/self/fd/6/version-2
}

# Starts that unit, checks it, and stops it. The node refuses only if Java or ZooKeeper itself has exited with an error.
# Reads: zk_added (from plugins/zookeeper/preflight/preflight.ts).
zk_preflight_start() {
	quorate_trial_start
	zk_pid=$(sv_value "$trial_unit" MainPID) zk_tries=0
	# When it ends, its files go.
	while [ -e "$trial_dir" ] && [ "$zk_tries" -lt 120 ]; do
		# Only a leader listens on its quorum port.
		[ "/proc/$zk_pid/ns/net" -ef /proc/self/ns/net ] || ! quorate_listens "$zk_pid" '' "$zk_quorum" || { zk_ports_free; return; }
		zk_tries=$((zk_tries + 1))
		sleep 0.25
	done
	if quorate_trial_tells 1 'exiting abnormally|^Error: (Could not|LinkageError)|^Error occurred during initialization of VM' && zk_by_itself; then
		zk_fix="correct that on $node"
		[ -z "${zk_added-}" ] || zk_fix="Quorate has added $zk_added from the config or from the other servers: correct those settings there, or else the cause on $node"
		quorate_refuse "ZooKeeper does not start on $node when $unit starts it: $(zk_error)" \
			"$zk_fix; no member was touched, and the next run tries again"
	else
		zk_preflight_skipped "$trial_why"
	fi
}

# What it listens on in the test start, such as the port of its metrics, is free on the node.
zk_ports_free() {
	zk_ports=$(awk '$4 == "0A" { sub(/.*:/, "0x", $2); print $2 }' "/proc/$zk_pid/net/tcp" "/proc/$zk_pid/net/tcp6" 2>/dev/null | sort -u)
	quorate_trial_over
	quorate_ports_free java $(printf '%d ' $zk_ports)
}

# It has not exited only because a test start reaches no other host, or because other folders are read-only there.
zk_by_itself() {
	case $trial_said in
	*UnknownHost* | *unreachable* | *LoginException*) return 1 ;;
	*" directory $dir"*) ;;
	*" directory /"* | *"access datadir"*) return 1 ;;
	esac
}

# What it said, without classes and traces; after its last words, where those were logged with a reason.
zk_error() {
	printf '%s\n' "$trial_said" | sed -E '/^(quorate-|[[:blank:]]|Error: (Could not create|A fatal) )|Exiting JVM with code/d;s/^(Caused by: )?([a-z0-9_]+\.)+[^ :]+: //' |
		awk '/exiting abnormally/ { if (end == "") why = ""; end = $0; next }
			{ why = why (why == "" ? "" : ": ") $0 }
			END { print why == "" ? end : why }' | cut -c 1-500
}
