# Finds out how much of the metadata log the brokers have seen; see brokers.ts.
# shellcheck disable=SC2016 # The quoted text is for bash.

# Prints the directories of this host that have a metadata log. The config does not name those of brokers.
kafka_metadata_dirs() {
	{
		# Searches the files that processes have open, and then the local file systems. sed drops Quorate's own copies.
		timeout 20 find /proc/[0-9]*/fd -lname '*/__cluster_metadata-0/*.log' -printf '%l\n'
		{ echo /; findmnt -ln -o TARGET -t ext3,ext4,xfs,btrfs,zfs,tmpfs; } | sort -u | tr '\n' '\000' |
			timeout 40 xargs -0 -I @ -P 4 find @ -xdev -maxdepth 6 \( -path /usr/lib -o -path /usr/share \) -prune -o \
				-name __cluster_metadata-0 -print -prune
	} 2>/dev/null | sed '/\.quorate-/d;s|/__cluster_metadata-0.*||' | sort -u
}

# Prints `CLUSTER NODE_ID ROLE EPOCH END_OFFSET DIR` for each. ROLE is `broker` if DIR has a broker's files. The end is `- -` if it cannot
# be read.
kafka_local_logs() {
	kafka_metadata_dirs | while IFS= read -r found; do
		ids=$(kafka_ids "$found") || continue
		role=unknown
		! kafka_broker_file "$found" >/dev/null || role=broker
		ends=$(kafka_log_ends "$found" 16777216) || ends='- -'
		printf '%s %s %s %s\n' "${ids%%:*}" "$role" "$(printf '%s\n' "${ends:-0 0}" | sort -n -k 1,1 -k 2,2 | tail -n 1)" "$found"
	done
}

# DIR: prints `ID LISTENER HOST PORT PROTOCOL…` for each broker that this log registers.
# Reads: kafka_home, kafka_unit (from plugins/kafka-kraft/security/security.ts).
kafka_registered_brokers() {
	kafka_site
	kafka_dump_seconds=150
	# shellcheck disable=SC3045 # A check limits the size of files, and the tool may need a copy of the log.
	ulimit -S -f "$(ulimit -H -f)"
	# awk keeps the endpoints from each broker's last record, without the JSON syntax. An unregistration has none. The numbers 11
	# and 13 are the lengths of the texts that were searched for.
	kafka_dump_log "$kafka_unit" "$kafka_home" "$1/__cluster_metadata-0" --cluster-metadata-decoder | awk '
		/"type":"(UN)?REGISTER_BROKER_RECORD"/ {
			id = substr($0, index($0, "\"brokerId\":") + 11) + 0
			delete endpoints[id]
			if (!match($0, /"endPoints":\[[^]]*/)) next
			endpoints[id] = substr($0, RSTART + 13, RLENGTH - 13)
			gsub(/"[A-Za-z]+":|[{}",]/, " ", endpoints[id])
		}
		/^exit code 0$/ { read = 1 }
		END { for (id in endpoints) print id, endpoints[id]; exit !read }'
}

# DIR: prints the ids of those brokers, and asks each for ApiVersions as `broker.ID`.
kafka_broker_offsets() (
	kafka_ids "$1" >/dev/null && brokers=$(kafka_registered_brokers "$1") || exit
	set -f
	printf '%s\n' "$brokers" | {
		while read -r id endpoints; do
			[ -n "$id" ] || continue
			echo "$id"
			# shellcheck disable=SC2086
			ask "broker.$id" 0 kafka_broker_versions $endpoints &
		done
		wait
	}
)

# LISTENER HOST PORT PROTOCOL…: prints the first answer. This request needs no login, so only the protocols with TLS (1 and 3) need
# the node's settings for that listener.
kafka_broker_versions() {
	while [ $# -ge 4 ]; do
		kafka_bash 8 '(($4 % 2)) || secured() { false; }; connect "$2:$3" "$1"; call "$apiVersions"; echo "$answer"' "$@" && return
		shift 4
	done
	return 1
}
