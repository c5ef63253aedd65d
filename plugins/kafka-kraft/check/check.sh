# Reads a controller's disk, settings and process for the node check.

# DIR: prints `CLUSTER NODE_ID:DIRECTORY_ID`, followed by `blank` if the log is missing or empty. 1: no data. 2: unknown.
# A broker that was migrated from ZooKeeper keeps `version=0` and `broker.id` in meta.properties.
# 3: meta.properties is damaged. After a recovery, CLUSTER is Kafka's cluster id, a dot, and the epoch of that recovery.
kafka_ids() {
	[ -e "$1" ] || return 1
	[ -d "$1" ] && [ -r "$1" ] && [ -x "$1" ] || { quorate_fail "$1 is not a readable directory"; return 2; }
	if [ ! -e "$1/meta.properties" ]; then
		# `format` writes meta.properties last, so these files may be left of an interrupted one.
		for kafka_file in "$1"/* "$1"/__cluster_metadata-0/*; do
			case ${kafka_file##*/} in
			lost+found | bootstrap.checkpoint | __cluster_metadata-0 | 00000000000000000000-0000000000.checkpoint | quorate-recovery) ;;
			*) [ ! -e "$kafka_file" ] || { quorate_fail "$1 has no meta.properties, but holds ${kafka_file#"$1"/}"; return 2; } ;;
			esac
		done
		return 1
	fi
	kafka_cluster='' kafka_node='' kafka_directory='' kafka_log=' blank'
	[ -r "$1/meta.properties" ] && while IFS='=' read -r kafka_key kafka_value || [ -n "$kafka_key" ]; do
		case $kafka_key in
		cluster.id) kafka_cluster=$kafka_value ;;
		node.id | broker.id) kafka_node=$kafka_value ;;
		directory.id) kafka_directory=$kafka_value ;;
		esac
	done <"$1/meta.properties"
	if [ -z "$kafka_cluster" ]; then
		grep -qsaE '(cluster|node|broker|directory)\.id' -- "$1/meta.properties"
		[ $? != 1 ] || { quorate_fail "$1/meta.properties has none of Kafka's ids"; return 3; }
	fi
	case $kafka_node in '' | *[!0-9]*) kafka_cluster='' ;; esac
	[ -n "$kafka_cluster" ] && [ -n "$kafka_directory" ] ||
		{ quorate_fail "cannot read cluster.id, node.id and directory.id from $1/meta.properties"; return 2; }
	[ ! -e "$1/__cluster_metadata-0" ] || [ -r "$1/__cluster_metadata-0" ] || { quorate_fail "cannot read the log in $1"; return 2; }
	# The snapshot that `format` writes has only zeros in its name, and does not count as a log.
	for kafka_file in "$1"/__cluster_metadata-0/*.log "$1"/__cluster_metadata-0/*[1-9]*.checkpoint; do
		[ ! -s "$kafka_file" ] || kafka_log=''
	done
	if [ -e "$1/__cluster_metadata-0/quorate-recovery" ]; then
		read -r kafka_value <"$1/__cluster_metadata-0/quorate-recovery" || { quorate_fail "cannot read quorate-recovery in $1"; return 2; }
		kafka_cluster=$kafka_cluster.$kafka_value
	fi
	printf '%s\n' "$kafka_cluster $kafka_node:$kafka_directory$kafka_log"
}

# DIR: prints a file that only a broker writes: its checkpoints, or a partition of a topic.
kafka_broker_file() {
	for kafka_file in "$1"/*-offset-checkpoint "$1"/*-[0-9]*/; do
		kafka_file=${kafka_file%/}
		[ "$kafka_file" = "$1/__cluster_metadata-0" ] || [ ! -e "$kafka_file" ] || { printf '%s\n' "$kafka_file"; return 0; }
	done
	return 1
}

# Sets kafka_keys to the properties that a check reads.
# Reads: kafka_checked_keys (from plugins/kafka-kraft/settings/table.ts).
kafka_set_keys() {
	kafka_table_keys
	kafka_keys=$kafka_checked_keys
}

# FILE [KEYS]: prints the lines of those keys. As in Java, a line with a final backslash continues, unless it is a comment.
kafka_settings() {
	kafka_set_keys
	kafka_keys=${2:-$kafka_keys}
	# sed exits with 3 at a NUL or a stray carriage return, and drops comments. It joins lines while they end in an odd number of
	# backslashes, and then prints those with a wanted key.
	LC_ALL=C sed -nE 's/\r$//; /[\r\x00]/q 3; /^[[:space:]]*[#!]/d
		:more
		/(^|[^\\])(\\\\)*\\$/{ $!{ N; s/\r$//; s/\\\n[[:space:]]*//; b more }; s/\\$// }
		/^[[:space:]]*('"$kafka_keys"')([[:space:]=:]|$)/p' -- "$1" && return
	[ $? != 3 ] || quorate_fail "it is not text with Unix or Windows line endings"
	return 2
}

# LINES: prints the directories that this file of settings lines names, or else Kafka's default. It prints nothing if there is
# no such file. A path that would not stay one word of the shell is printed as a word that is no path.
kafka_named_directories() {
	[ -s "$1" ] || return 0
	sed -nE 's/^[[:space:]]*(metadata\.)?log\.dirs?[[:space:]=:]+//p' -- "$1" | tr , '\n' |
		sed -E 's/^[[:space:]]+|[[:space:]]+$//g; s/.*[][[:space:]*?\\].*/unreadable/' | grep . || echo /tmp/kafka-logs
}

# LINES: prints the ids in the directories that these settings name, as `DIR/meta.properties:KEY=ID`.
kafka_directory_ids() {
	for kafka_file in $(kafka_named_directories "$1"); do
		grep -sHE '^(cluster|node|broker)\.id=' -- "$kafka_file/meta.properties" || :
	done
}

# HOST:PORT CONFIG HOME REQUEST: the answers that check/read.ts gets. REQUEST asks a controller for its settings.
# The properties file may hold passwords, so only the needed keys leave the node.
# Reads: dir, pid, service (from the caller).
kafka_check() {
	ask disk 0 kafka_ids "$dir"
	ask broker 0 kafka_broker_file "$dir"
	ask joining 0 look_mark "/var/lib/quorate/$service/joining"
	[ ! -e "$dir/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint" ] || tell formatted yes
	[ ! -e "$2" ] || ask settings 0 kafka_settings "$2"
	for kafka_file in "$3"/libs/kafka-clients-*.jar "$3"/share/java/kafka/kafka-clients-*.jar; do
		[ ! -e "$kafka_file" ] || tell program "${kafka_file#"$3"/}"
	done
	kafka_check_start "$2"
	# A controller is queried if it runs, and its ids could be read from the disk.
	[ -z "$pid" ] || ! read -r kafka_cluster kafka_member _ <disk.out || kafka_check_quorum "$1" "$4"
	# Each `read` counts a line of quorum.out: the controller's own answer, and then two of its leader. If one is missing, the
	# errors of the running process are collected.
	[ -z "$pid" ] || { [ -s quorum.out ] && { read -r _ && read -r _ && read -r _; } <quorum.out; } || look_errors
	for kafka_file in former failed successor; do
		[ ! -e "/var/lib/quorate/$service/$kafka_file" ] || ask "$kafka_file" 0 look_mark "/var/lib/quorate/$service/$kafka_file"
	done
	# With fewer than three answers, the controller reaches no leader. A check has no time to read more than 1 MB of the log.
	if { [ -z "$pid" ] && [ -s disk.out ]; } || { [ -s quorum.out ] && ! { read -r _ && read -r _ && read -r _; } <quorum.out; }; then
		ask log-end 0 kafka_log_ends "$dir" 1048576
	fi
	# If a running controller with data gets no answer from a leader, the voters are read from its disk.
	[ -z "$pid" ] || [ ! -s disk.out ] || { [ -s quorum.out ] && { read -r _ && read -r _; } <quorum.out; } || kafka_check_voters
	[ -n "$pid" ] || kafka_check_static
	# If nothing has answered, the node's credentials may be the reason.
	[ -s quorum.out ] || [ ! -e "$2" ] || ask credentials 0 kafka_credentials
	[ -s quorum.out ] || ask directories 0 kafka_directory_ids settings.out
	grep -qs '^[[:space:]]*authorizer\.class\.name' -- "$2" || return 0
	ask authorizer 0 kafka_settings "$2" 'authorizer\.class\.name|super\.users|([[:alnum:]_.-]+\.)?principal\.builder\.class'
	ask user 0 kafka_own_user
}

# HOST:PORT REQUEST: queries the controller there, or else where it really listens. If its leader does not answer, tests the path to it.
# Reads: kafka_cluster, kafka_member (from kafka_check); quorate_host, quorate_port (from quorate_endpoint).
# Reads: quorate_real (from quorate_listens_elsewhere).
kafka_check_quorum() {
	export kafka_leader_to=.leader kafka_settings_request="$2"
	# While the node is locked, a change waits for each check. At other times, more requests would only add load.
	read -r kafka_value <lock.out
	case $kafka_value in '' | none | 'free '*) ;; *) export kafka_is_urgent=yes ;; esac
	ask quorum 0 kafka_quorum "$1" "$kafka_cluster" 12 "$kafka_member"
	quorate_endpoint "$1"
	# shellcheck disable=SC2046
	if [ ! -s quorum.out ] && quorate_listens_elsewhere "$quorate_host" "$quorate_port" $(kafka_own_endpoints); then
		ask quorum 0 kafka_quorum "$quorate_real" "$kafka_cluster" 4 "$kafka_member"
	fi
	[ ! -s .described ] || ! read -r kafka_value <.described || tell described "$kafka_value"
	# Continues only if the controller has named a leader, and the second line, that leader's answer, is missing.
	! { read -r _ && read -r _; } <quorum.out && read -r kafka_value <.leader || return 0
	quorate_endpoint "$kafka_value"
	ask leader-port 0 quorate_connect "$quorate_host" "$quorate_port" 1
}

# Prints each HOST:PORT that the properties give to the controllers' listener.
# Reads: kafka_listener (from kafka_bash).
kafka_own_endpoints() {
	kafka_site
	# shellcheck disable=SC1003
	tr -d '\\' <settings.out | grep -ioE "[=,[:space:]]$kafka_listener://[^,[:space:]]+" | sed 's|.*//||'
}

# The voters on the disk of a controller that names no leader. A check has no time to search more than 256 MB.
# Reads: dir (from the caller).
kafka_check_voters() {
	kafka_size=$(du -sk -- "$dir/__cluster_metadata-0" 2>/dev/null) && [ "${kafka_size%%[!0-9]*}" -le 262144 ] || return 0
	ask voters 0 kafka_last_voters "$dir"
	kafka_check_static
}

# Only a static quorum writes version 0 of this file. After a conversion, it keeps that version until the next election.
# Reads: dir (from the caller).
kafka_check_static() {
	! grep -qs '"data_version":0' -- "$dir/__cluster_metadata-0/quorum-state" || tell static yes
}

# PORT: succeeds if a process listens on it. PORT has four hex digits.
kafka_listens() {
	# 0A is the state LISTEN.
	grep -qs ":$1 0*:0000 0A " /proc/net/tcp /proc/net/tcp6
}
