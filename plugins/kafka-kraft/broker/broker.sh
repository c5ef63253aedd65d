# Fetches the facts for replica_check.ts, and prepares the directories of a combined node.
# shellcheck disable=SC2016 # The quoted text is for bash.

# ADDRESS SCRIPT: `kafka_bash`, connected to a broker. An address is LISTENER://HOST:PORT.
kafka_with_broker() {
	kafka_bash 20 'longest=50000000; connect "$1" "$2"; '"$2" "${1#*://}" "${1%%://*}"
}

# ADDRESS: prints the broker's answer about all partitions.
kafka_partitions() {
	kafka_with_broker "$1" 'call "$describePartitions"; echo "$answer"'
}

# REQUESTS ADDRESS…: sends each line of REQUESTS to each broker. Prints `broker ANSWER…` for each, without answers if one is missing.
kafka_ask_brokers() (
	requests=$1
	shift
	for address; do
		answers=$(printf '%s\n' "$requests" | kafka_with_broker "$address" 'while read -r request; do call "$request"; printf "%s " "$answer"; done') ||
			answers=''
		printf 'broker %s\n' "${answers% }"
	done
)

# DIR…: prints `folder NAME` for each folder that may be a partition.
kafka_partition_folders() (
	for dir; do
		for path in "$dir"/*-[0-9]*/; do path=${path%/} && [ ! -d "$path" ] || printf 'folder %s\n' "${path##*/}"; done
	done
)

# SETTINGS: prints the place of each directory for topics, if this file is a broker's. `log.dirs` overrides `log.dir`.
# Reads: quorate_lines (from quorate_place_of).
kafka_topic_disks() {
	grep -qs 'process\.roles.*broker' -- "$1" || return 0
	# Takes the last value of these keys, splits it at its commas, and prints a paragraph about each directory.
	for kafka_key in log.dir log.dirs; do
		sed -nE "s/^\s*${kafka_key}[[:space:]=:]+//p" -- "$1"
		# The last line may lack its line break.
		echo
	done | grep . | tail -n 1 | tr , '\n' | while read -r kafka_topics; do
		[ -n "$kafka_topics" ] || continue
		quorate_place_of "$kafka_topics" || exit
		[ -e "$kafka_topics/meta.properties" ] || echo unused=yes
		printf '%s\n\n' "$quorate_lines"
	done
}

# UNIT ADDRESS…: succeeds if the broker answers at any ADDRESS. It does so only when it has loaded its logs, and the controller has unfenced it.
kafka_broker_serves() (
	unit=$1
	shift
	for address; do kafka_partitions "$address" >/dev/null 2>&1 && exit; done
	[ "$(sv_state "$unit")" = active ] || { sv_logs "$unit"; quorate_fail "Kafka has exited before its broker served"; exit; }
	quorate_fail "waiting: the broker does not answer yet"
)

# ACTION UNIT CLUSTER ID DIR…: checks that each directory for topics is this broker's, or is empty. `format` gives an empty one its
# meta.properties, to which Kafka adds a directory id.
kafka_topic_dirs() (
	action=$1 unit=$2 cluster=$3 id=$4
	shift 4
	for dir; do
		meta_file=$dir/meta.properties
		if grep -qsxF "cluster.id=$cluster" "$meta_file" && grep -qxF -e "node.id=$id" -e "broker.id=$id" "$meta_file"; then
			continue
		fi
		if ! quorate_is_bare "$dir"; then
			quorate_refuse "$dir holds data that is not of broker $id in cluster $cluster" "correct log.dirs, or follow \`quorate explain move-data-aside\` for $dir"
			exit
		fi
		kafka_needs_mounted_disk "$dir" || exit
		if [ "$action" != format ]; then continue; fi

		kafka_find_user "$unit" || exit
		kafka_topic_dir "$unit" "$dir" || exit
		cd / || exit
		kafka_as_user sh -ec '
			printf "version=1\ncluster.id=%s\nnode.id=%s\n" "$2" "$3" >"$1/.meta.properties"
			sync -- "$1/.meta.properties"
			mv -- "$1/.meta.properties" "$1/meta.properties"
		' - "$dir" "$cluster" "$id" || exit
		quorate_sync "$dir" || exit
	done
)

# DIR: refuses unless each mount point that /etc/fstab lists above DIR is mounted. DIR may be empty only because its disk is missing.
# This covers a new node. For a former voter, S3 has compared the mount with the recorded one.
kafka_needs_mounted_disk() (
	dir=$1
	if [ ! -e /etc/fstab ]; then exit 0; fi
	while read -r device mount _; do
		case $device in '' | \#*) continue ;; esac
		case $(readlink -m -- "$dir")/ in "${mount%/}"/*) ;; *) continue ;; esac
		if ! mountpoint -q -- "$mount"; then
			quorate_refuse "$dir is empty, and $mount is not mounted" "mount that disk"
			exit
		fi
	done </etc/fstab
	exit 0
)

# UNIT DIR: Kafka 4 remembers the vote that it cast for itself in an election that it lost, and cannot start with it once it is no
# voter. No other node has counted that vote, so it is safe to delete. A running Kafka replaces the file when it votes again, so the
# edit is made in the open file, where it cannot overwrite a newer vote.
kafka_drop_own_vote() (
	unit=$1 dir=$2
	file=$dir/__cluster_metadata-0/quorum-state
	if [ ! -s "$file" ]; then exit 0; fi
	id=$(sed -nE 's/^(node|broker)\.id=//p' -- "$dir/meta.properties") || exit 0
	kafka_find_user "$unit" || exit
	cd / || exit
	# Unless this node is the recorded leader, replaces "votedId":ID with "votedId":-1. Spaces pad the text to its old length.
	kafka_as_user sh -ec '
		exec 3<>"$1"
		state=$(cat /dev/fd/3) vote=\"votedId\":$2,
		case $state in
		*\"leaderId\":$2,*) ;;
		*"$vote"*)
			printf "%-${#state}s" "${state%%"$vote"*}\"votedId\":-1,${state#*"$vote"}" >&3
			sync /dev/fd/3
			;;
		esac
	' - "$file" "$id"
)

# SERVICE: deletes the marks of a broker that has lost its vote.
kafka_release() {
	quorate_unmark "$1" started intent && quorate_unmark "$1" latch
}
