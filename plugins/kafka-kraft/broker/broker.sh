# Asks the brokers about their partitions, and prepares the directories of a combined node.
# shellcheck disable=SC2016 # The quoted text is for bash and awk.

# ADDRESS API: sends each line of the standard input as a request, and prints the answers. An address is LISTENER://HOST:PORT.
kafka_ask_broker() {
	kafka_bash 20 'longest=50000000; connect "$1" "$3"; while read -r body; do call "$2" "$body"; echo "$answer"; done' "${1#*://}" "$2" "${1%%://*}"
}

# PROGRAM: runs an awk program on answers, with functions that read Kafka's types. It fails for an answer of another length.
kafka_decode() {
	LC_ALL=C awk '
		function digit() { return index("0123456789abcdef", substr($0, at++, 1)) - 1 }
		function number(bytes, n) { for (n = 0; bytes-- > 0;) { n = n * 16 + digit(); n = n * 16 + digit() } return n }
		function size(n, scale, byte) {
			for (scale = 1; (byte = number(1)) >= 128; scale *= 128) n += (byte - 128) * scale
			n += byte * scale
			if (at + n > end) exit 1
			return n - 1
		}
		function text(n, all) { for (n = size(); n > 0; n--) all = all sprintf("%c", number(1)); return all }
		function ids(n, all) { all = ","; for (n = size(); n > 0; n--) all = all number(4) ","; return all }
		function skip(bytes) { at += 2 * bytes }
		{ at = 1; end = length($0) + 1; skip(9); '"$1"'; if (at != end) exit 1 }
		END { if (NR == 0) exit 1 }
	'
}

# ADDRESS: Metadata v9. Prints `broker ID HOST:PORT`, `cluster ID` and `partition TOPIC NUMBER LEADER REPLICAS IN_SYNC OFFLINE`.
kafka_partitions() {
	echo 0000000000 | kafka_ask_broker "$1" 00030009 | kafka_decode '
		for (b = size(); b > 0; b--) { id = number(4); host = text(); print "broker", id, host ":" number(4); text(); skip(1) }
		print "cluster", text(); skip(4)
		for (t = size(); t > 0; t--) {
			if (number(2) != 0) exit 1
			topic = text(); skip(1)
			for (p = size(); p > 0; p--) {
				skip(2); part = number(4); leader = number(4); skip(4); replicas = ids(); synced = ids()
				print "partition", topic, part, (leader > 2147483647 ? -1 : leader), replicas, synced, ids(); skip(1)
			}
			skip(5)
		}
		skip(5)'
}

# ADDRESS: DescribeConfigs v4 for the topics on the standard input. Prints `minimum TOPIC ERROR MIN_INSYNC_REPLICAS`.
kafka_minimums() {
	LC_ALL=C awk '
		function compact(name, n, i, hex) {
			n = length(name) + 1
			hex = n < 128 ? sprintf("%02x", n) : sprintf("%02x01", n)
			for (i = 1; i < n; i++) hex = hex code[substr(name, i, 1)]
			return hex
		}
		function send() { printf "%02x%s000000\n", count + 1, body; count = 0; body = "" }
		BEGIN { for (i = 33; i < 127; i++) code[sprintf("%c", i)] = sprintf("%02x", i) }
		{ body = body "02" compact($1) "02" compact("min.insync.replicas") "00"; if (++count == 50) send() }
		END { if (count) send() }
	' | kafka_ask_broker "$1" 00200004 | kafka_decode '
		for (t = size(); t > 0; t--) {
			error = number(2); text(); skip(1); topic = text(); value = 0
			for (c = size(); c > 0; c--) { text(); value = text(); skip(5); text(); skip(1) }
			print "minimum", topic, error, value; skip(1)
		}
		skip(1)'
}

# ID CLUSTER ADDRESSES DIR…: prints what the brokers say, `answers ID` for each that does, and `local PARTITION` for those in the DIRs.
# Each broker is asked, because a dead one stays listed for seconds, and because their defaults may differ. Metadata silently omits the
# topics that a client may not see, so a topic that does not exist tests the permission.
kafka_replica_facts() (
	id=$1 cluster=$2 facts=''
	for address in $3; do
		facts=$(kafka_partitions "$address") && printf '%s\n' "$facts" | grep -qxF "cluster $cluster" && break
		facts=''
	done
	[ -n "$facts" ] || exit 1
	shift 3
	topics=$(printf '%s\n' "$facts" | awk -v id=",$id," '$1 == "partition" && index($5, id) && !seen[$2]++ { print $2 }')
	printf '%s\n' "$facts" | while read -r kind broker endpoint; do
		[ "$kind" = broker ] || break
		# shellcheck disable=SC2086 # Topic names have no spaces or wildcards.
		said=$(printf '%s\n' quorate-no-such-topic $topics | kafka_minimums "${address%%://*}://$endpoint") &&
			printf '%s\nanswers %s\n' "$said" "$broker"
	done
	for dir; do
		for path in "$dir"/*-[0-9]*/; do path=${path%/} && [ -d "$path" ] && printf 'local %s\n' "${path##*/}"; done
	done
	printf '%s\n' "$facts"
)

# PURPOSE ID RUNNING: reads those facts. Prints the worst finding and its first partitions, or nothing.
kafka_judge_replicas() {
	awk -v purpose="$1" -v self="$2" -v running=",$3," '
		function has(list, id) { return index(list, "," id ",") > 0 }
		function note(kind, name) { if (++count[kind] <= 8) names[kind] = names[kind] (count[kind] > 1 ? ", " : "") name }
		$1 == "minimum" && $3 == 0 && $4 > minimum[$2] { minimum[$2] = $4 }
		$1 == "minimum" && $2 == "quorate-no-such-topic" && $3 != 29 { permitted = 1 }
		$1 == "answers" { answers[$2] = 1 }
		$1 == "broker" { listed[$2] = 1 }
		$1 == "local" && $2 ~ /-[0-9]+$/ && $2 != "__cluster_metadata-0" { here[$2] = 1 }
		$1 == "partition" {
			name = $2 "-" $3; known[name] = 1; copies = split($5, replicas, ",") - 2; others = 0; returning = 0
			if (!has($5, self)) next
			for (i = 2; i <= copies + 1; i++) {
				id = replicas[i]
				if (id == self || (has($7, id) && (id in answers))) continue
				if (has($6, id) && (id in answers)) others++
				else if ((id in answers) || has(running, id)) returning++
			}
			if (purpose == "join") {
				if (name in here) next
				if (copies == 1) note("lost", name)
				else if (has($6, self) && (self in listed)) note("listed", name)
				else if (!others || $4 == self || !($4 in answers)) note("last", name)
			} else if (has($6, self)) {
				if (!minimum[$2]) note("unknown", name)
				else if (copies == 1) note("single", name)
				else if (copies <= minimum[$2]) note("tight", name)
				else if (others + returning < minimum[$2]) note("short", name)
				else if (returning) note("behind", name)
			}
		}
		END {
			if (!permitted) note("unknown", "all topics")
			if (purpose == "stop") for (name in here) if (!(name in known)) note("unknown", name)
			kinds = split("unknown single tight short behind last listed lost", order, " ")
			for (i = 1; i <= kinds; i++) if (n = count[order[i]]) {
				print order[i], names[order[i]] (n > 8 ? " and " (n - 8) " more" : "")
				exit
			}
		}
	'
}

# PURPOSE NODE ID CLUSTER ADDRESSES RUNNING DIR…: refuses unless the broker may `stop`, or may `join` with the partitions that its DIRs
# have. RUNNING lists the ids of brokers whose process runs; their replicas are waited for.
kafka_check_replicas() (
	purpose=$1 node=$2 id=$3 cluster=$4 addresses=$5 running=$6 found='unknown all topics'
	shift 6
	[ -n "$id" ] && [ -n "$addresses" ] || {
		quorate_refuse "the partitions of $node are unknown: no running broker under \`nodes:\` has a node.id and a listener for other nodes" \
			"start a broker with such a listener, or use Kafka's own tools for $node"
		exit
	}
	for pause in 0 2 4 8; do
		sleep "$pause"
		facts=$(kafka_replica_facts "$id" "$cluster" "$addresses" "$@" 2>/dev/null) || continue
		found=$(printf '%s\n' "$facts" | kafka_judge_replicas "$purpose" "$id" "$running") || found='unknown all topics'
		[ "${found%% *}" = unknown ] || break
	done
	names=${found#* }
	case ${found%% *} in
	'') ;;
	lost) quorate_warn "$node had the only replica of $names; those records are lost" ;;
	behind) quorate_fail "waiting: not all replicas of $names are in sync" ;;
	listed) quorate_fail "waiting: Kafka still lists $node as an in-sync replica of $names" ;;
	single) quorate_refuse "stopping $node would take $names offline: there is no other replica" \
		"add replicas with kafka-reassign-partitions.sh, or accept the outage and stop Kafka on $node yourself" ;;
	tight) quorate_refuse "stopping $node would take $names below min.insync.replicas, which requires every replica" \
		"add replicas with kafka-reassign-partitions.sh, or lower min.insync.replicas with kafka-configs.sh" ;;
	short) quorate_refuse "stopping $node would take $names offline or below min.insync.replicas, because other replicas are down" \
		"start their brokers, or reassign them; kafka-topics.sh --describe --under-replicated-partitions lists them" ;;
	last) quorate_refuse "$node has lost $names, and no other in-sync replica leads; an empty leader would erase the other replicas" \
		"start the other brokers. If no leader is elected, run kafka-leader-election.sh --election-type unclean, which may lose the newest records" ;;
	*)
		why=$(kafka_partitions "${addresses%% *}" 2>&1 >/dev/null)
		quorate_refuse "the partitions of $node are unknown: ${why:-the brokers at $addresses did not describe $names}" \
			"check that the brokers answer and allow Describe and DescribeConfigs on all topics, and that $node has awk"
		;;
	esac
)

# UNIT ADDRESS…: a broker answers only when it has loaded its logs, and the controller has unfenced it.
kafka_broker_serves() (
	unit=$1
	shift
	for address; do kafka_partitions "$address" >/dev/null 2>&1 && exit; done
	[ "$(sv_state "$unit")" = active ] || { quorate_fail "Kafka has exited before its broker served; see journalctl -u $unit"; exit; }
	quorate_fail "waiting: the broker does not answer yet"
)

# ACTION UNIT CLUSTER ID DIR…: checks that each directory for topics is this broker's, or is empty. `format` gives an empty one its
# meta.properties, to which Kafka adds a directory id.
kafka_topic_dirs() (
	action=$1 unit=$2 cluster=$3 id=$4
	shift 4
	for dir; do
		grep -qsxF "cluster.id=$cluster" "$dir/meta.properties" && grep -qxF -e "node.id=$id" -e "broker.id=$id" "$dir/meta.properties" && continue
		quorate_is_bare "$dir" ||
			{ quorate_refuse "$dir holds data that is not of broker $id in cluster $cluster" "correct log.dirs, or move that data away"; exit; }
		[ ! -e /etc/fstab ] || while read -r device mount _; do
			case $device in '' | \#*) continue ;; esac
			case $(readlink -m -- "$dir")/ in "${mount%/}"/*) ;; *) continue ;; esac
			mountpoint -q -- "$mount" || { quorate_refuse "$dir is empty, and $mount is not mounted" "mount that disk"; exit; }
		done </etc/fstab
		[ "$action" = format ] || continue
		kafka_find_user "$unit" && kafka_topic_dir "$unit" "$dir" && cd / && kafka_as_user sh -ec '
			printf "version=1\ncluster.id=%s\nnode.id=%s\n" "$2" "$3" >"$1/.meta.properties"
			sync -- "$1/.meta.properties"
			mv -- "$1/.meta.properties" "$1/meta.properties"
		' - "$dir" "$cluster" "$id" && quorate_sync "$dir" || exit
	done
)

# UNIT DIR: Kafka 4 remembers the vote that it cast for itself in an election that it lost, and cannot start with it once it is no
# voter. No other node has counted that vote, so it is safe to delete. A running Kafka replaces the file when it votes again, so the
# edit is made in the open file, where it cannot overwrite a newer vote.
kafka_drop_own_vote() (
	file=$2/__cluster_metadata-0/quorum-state
	[ -s "$file" ] && id=$(sed -nE 's/^(node|broker)\.id=//p' -- "$2/meta.properties") || exit 0
	kafka_find_user "$1" && cd / && kafka_as_user sh -ec '
		exec 3<>"$1"
		state=$(cat /dev/fd/3) vote=\"votedId\":$2,
		case $state in *\"leaderId\":$2,*) ;; *"$vote"*)
			printf "%-${#state}s" "${state%%"$vote"*}\"votedId\":-1,${state#*"$vote"}" >&3
			sync /dev/fd/3
		esac
	' - "$file" "$id"
)

# SERVICE: deletes the marks of a broker that has lost its vote.
kafka_release() {
	quorate_unmark "$1" started intent && quorate_unmark "$1" latch
}
