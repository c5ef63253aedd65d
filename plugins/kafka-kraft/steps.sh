# Formats, starts and archives controllers, for the steps of the playbook.
#
# `kafka_ids DIR` (check/check.sh) prints `CLUSTER MEMBER`, followed by `blank` if the directory is formatted but has no records.
# It returns 1 if the directory has no data.

# DIR: kafka_ids for steps. A broker's data counts as unknown (exit status 2), so that it is never set aside. The cluster id keeps
# only its letters and digits, because it becomes a part of the name of data that is set aside.
kafka_disk_id() (
	dir=$1
	if broker_file=$(kafka_broker_file "$dir"); then
		quorate_fail "$broker_file belongs to a broker"
		exit 2
	fi
	ids=$(kafka_ids "$dir") || exit
	cluster=$(printf %s "${ids%% *}" | tr -dc '[:alnum:]')
	printf '%s %s\n' "$cluster" "${ids#* }"
)

# UNIT USER TEXT: writes the unit file, unless the unit exists.
kafka_write_unit() (
	unit=$1 user=$2 text=$3
	if [ "$(sv_value "$unit" LoadState)" = not-found ]; then
		systemd_write_unit "$unit" "$user" "$text" /nonexistent
	fi
)

# UNIT: keeps a stopped unit from starting at boot, and ends the tries of a unit with Restart=.
kafka_hold_unit() {
	quorate_disable "$1" || return
	[ "$(sv_value "$1" ActiveState)" != activating ] || sv_stop "$1" 30
}

# SERVICE UNIT HOME FILE CLUSTER VOTERS KEY=VALUE…: formats a temporary directory, with the properties of FILE and these keys.
# kafka_activate later moves the result into place. VOTERS is the list of a new cluster's first voters. It is empty for a node that
# joins as an observer, and `static` for a voter of a static quorum.
kafka_format() (
	service=$1 unit=$2 home=$3 file=$4 cluster=$5 voters=$6
	shift 6
	work=/run/quorate-format-$service
	# kafka_needs_no_plain_format reads this variable.
	if [ "$voters" = static ]; then kafka_static=yes; fi
	if ! kafka_find_user "$unit"; then
		quorate_refuse "the user of $unit does not exist" "create that user"
		exit
	fi
	tool=$(kafka_find_tool "$home" kafka-storage) || exit
	kafka_needs_no_plain_format "$unit" || exit

	rm -rf -- "$work" || exit
	mkdir -m 700 -- "$work" || exit
	cd -- "$work" || exit
	kafka_properties "$file" "$@" "log.dirs=$work/data" "metadata.log.dir=$work/data" >properties || exit

	edits=$(printf '%s\n' "$@")

	# From here on, the arguments are the tool's flags for the voters.
	case $voters in
	static) set -- ;;
	'') set -- --no-initial-controllers ;;
	*) set -- --initial-controllers "$voters" ;;
	esac
	# After a recovery, CLUSTER is KAFKA_ID.EPOCH. Kafka gets only its own id.
	output=$(kafka_tool_user "$unit" "$home" &&
		kafka_run_tool "$work" timeout 150 "$tool" format --config "$work/properties" "--cluster-id=${cluster%.*}" "$@" 2>&1)
	status=$?
	# The properties may have passwords.
	rm -f -- "$work/properties"
	if [ "$status" != 0 ]; then
		rm -rf -- "$work"
		error=$(printf '%s\n' "$output" | grep -v '^[[:space:]]' | tail -n 1)
		if key=$(kafka_edit_named_in "$error" "$edits"); then
			quorate_refuse "Kafka rejects $key, which Quorate would set for this join: $error" \
				"correct $key in the config, or on the other controllers if the config does not have it"
		else
			quorate_refuse "kafka-storage.sh format failed with exit code $status: $error" "check Java, Kafka (3.9 or later) and $file on that node"
		fi
		exit
	fi

	# Taking the directory back fails if the tool's user has put a link into it.
	quorate_reclaim "$work" || exit
	quorate_give "$work" || exit
	case $cluster in *.*) kafka_mark_recovery "$work/data" "${cluster#*.}" ;; esac
)

# ERROR EDITS: prints the key whose value this error of Kafka rejects, if one of these lines sets that key.
kafka_edit_named_in() (
	# The error is: Invalid value VALUE for configuration KEY: REASON.
	key=${1#* for configuration }
	key=${key%%:*}
	printf '%s\n' "$2" | sed -n 's/=.*//p' | grep -xF -m 1 -- "$key"
)

# SERVICE UNIT DIR CLUSTER [blank]: moves the result of kafka_format into DIR, which must have no data.
# With `blank`, DIR may have topics and earlier ids, but no metadata records.
kafka_activate() (
	service=$1 unit=$2 dir=$3 cluster=$4 mode=${5-}
	work=/run/quorate-format-$service
	if [ -z "$mode" ]; then
		ids=$(kafka_disk_id "$dir")
		status=$?
	else
		# A unit with Restart= keeps trying to pass the start guard, and may run its own `format` each time.
		if [ "$(sv_value "$unit" ActiveState)" = activating ]; then
			sv_stop "$unit" 30 || exit
		fi
		ids=$(kafka_ids "$dir")
		status=$?
	fi

	case $status in
	0)
		# The only data that may be deleted is an empty metadata log of this cluster.
		case "$mode $ids" in
		"blank $cluster "*" blank") ;;
		*)
			quorate_fail "$dir holds data"
			exit
			;;
		esac
		quorate_stopped "$unit" java "$dir" || exit
		quorate_enter "$dir" || exit
		rm -rf ./__cluster_metadata-0 || exit
		;;
	# There is no data.
	1) ;;
	*) exit 1 ;;
	esac

	if ! ids=$(kafka_ids "$work/data") || [ "${ids%% *}" != "$cluster" ]; then
		quorate_fail "no directory was formatted for cluster $cluster"
		exit
	fi
	kafka_find_user "$unit" || exit
	cd / || exit
	# The script moves the files from $1 to $2. meta.properties gets its name last, so an interruption leaves no data. The source is
	# deleted before that, so its directory id is never used twice.
	# shellcheck disable=SC2016
	kafka_as_user sh -ec '
		rm -f -- "$2/bootstrap.checkpoint" "$2/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint" "$2/__cluster_metadata-0/quorate-recovery"
		mv -- "$1/meta.properties" "$1/.meta.properties"
		cp -R -- "$1/." "$2"
		rm -r -- "$1"
		sync -f -- "$2"
		mv -- "$2/.meta.properties" "$2/meta.properties"
	' - "$work/data" "$dir" || exit
	quorate_sync "$dir" && rm -rf -- "$work"
)

# SERVICE DIR: writes the mark `joining`. With it, Quorate counts the observer that has this data as a learner.
kafka_mark_joining() (
	service=$1 dir=$2
	ids=$(kafka_ids "$dir") || exit
	member=${ids#* }
	quorate_mark "$service" joining "memberId=${member%% *}"
)

# SERVICE: deletes the mark `joining`.
kafka_end_join() {
	quorate_unmark "$1" joining
}

# SERVICE UNIT DIR CLUSTER: activates the formatted directory of a new cluster's controller, and starts it for the first time.
kafka_start_new() (
	service=$1 unit=$2 dir=$3
	quorate_first "$service" "$unit" "$dir" kafka_disk_id java || exit
	if ! kafka_activate "$@"; then
		# No process has run that could have acknowledged a write, so the node may try again.
		quorate_unmark "$service" started
		exit 1
	fi
	sv_launch "$unit"
)

# DIR FILE: archives the ids, the newest snapshot and the log as FILE.
kafka_archive() (
	dir=$1 file=$2
	mkdir -p -- "${file%/*}" || exit
	quorate_check_links "$dir/__cluster_metadata-0" || exit
	quorate_enter "$dir" || exit
	umask 077
	# The newest snapshot sorts last.
	newest_snapshot=''
	for snapshot in __cluster_metadata-0/*.checkpoint; do
		if [ -e "$snapshot" ]; then newest_snapshot=$snapshot; fi
	done
	error=$(tar -czf "$file" meta.properties ${newest_snapshot:+"$newest_snapshot"} __cluster_metadata-0/*.log 2>&1)
	# tar exits with 1 if the log grows meanwhile. That is harmless, because Kafka drops an incomplete last batch.
	if [ $? -gt 1 ]; then
		rm -f -- "$file"
		quorate_fail "$error"
	fi
)
