# Deletes data that was set aside earlier (S14). Such data is named DIR.quorate-TIME-CLUSTER-MEMBER, or
# DIR/.quorate-TIME-CLUSTER-MEMBER if DIR could not be renamed (data.sh). A separate log has the same suffix.

# DIR PROCESS PATH…: deletes each PATH, which was set aside from the data directory DIR. It fails at a PATH that is the newest data
# of its cluster on this node, or that a process uses.
quorate_prune() (
	process=$2
	dir=$(quorate_real_path "$1") || exit
	shift 2
	log=''
	if [ -n "${quorate_log_dir-}" ]; then
		log=$(quorate_real_path "$quorate_log_dir") || exit
	fi
	# Otherwise quorate_pids would also find the processes that use the current log directory.
	quorate_log_dir=''

	for path; do
		quorate_prune_one "$dir" "$log" "$process" "$path" || exit
	done
)

# DIR LOG PROCESS PATH: deletes PATH, and the log that was set aside with it. LOG is empty if the log has no directory of its own.
quorate_prune_one() (
	dir=$1 log=$2 process=$3 path=$4
	suffix=${path#"$dir"}
	if [ -n "$log" ]; then
		case $path in "$log"[./]*) suffix=${path#"$log"} ;; esac
	fi
	suffix=${suffix#/}
	if ! quorate_is_aside_name "$suffix"; then
		quorate_fail "$path was not set aside of $dir"
		exit
	fi
	# An earlier call may have deleted it. A link is never followed.
	if [ ! -d "$path" ] || [ -L "$path" ]; then exit 0; fi

	cluster=${path%-*}
	cluster=${cluster##*-}
	if ! quorate_has_newer_aside "$dir" "$log" "$cluster" "$path"; then
		quorate_fail "$path is the newest data of cluster $cluster here"
		exit
	fi

	# The log is deleted first, because a later call finds it only by the name of the data.
	for part in ${log:+"$log$suffix" "$log/$suffix"} "$path"; do
		if [ -d "$part" ]; then
			quorate_delete_unused "$process" "$part" || exit
		fi
	done
)

# NAME: succeeds if NAME is a suffix that Quorate gives to data, and does not lead into another directory.
quorate_is_aside_name() {
	case $1 in
	*/*) return 1 ;;
	.quorate-*-*-*) return 0 ;;
	*) return 1 ;;
	esac
}

# DIR LOG CLUSTER PATH: succeeds if data or a log of CLUSTER was set aside later than PATH.
quorate_has_newer_aside() (
	dir=$1 log=$2 cluster=$3 path=$4
	for other in "$dir".quorate-*-"$cluster"-* "$dir"/.quorate-*-"$cluster"-* \
		${log:+"$log".quorate-*-"$cluster"-* "$log"/.quorate-*-"$cluster"-*}; do
		if [ -d "$other" ] && [ "$(quorate_aside_time "$other")" -gt "$(quorate_aside_time "$path")" ]; then exit 0; fi
	done
	exit 1
)

# PATH: prints when it was set aside, as the number YYYYMMDDhhmmss.
quorate_aside_time() {
	aside_stamp=${1##*.quorate-}
	aside_stamp=${aside_stamp%%Z-*}
	printf '%s\n' "${aside_stamp%T*}${aside_stamp#*T}"
}

# PROCESS DIR: deletes DIR, unless a process of that name uses it.
quorate_delete_unused() (
	process=$1 dir=$2
	if ! pids=$(quorate_pids "$process" - "$dir" none); then
		quorate_fail "cannot tell who uses $dir"
	elif [ -n "$pids" ]; then
		quorate_fail "process $(echo "$pids" | tr '\n' ' ')uses $dir"
	elif ! error=$(rm -rf --one-file-system -- "$dir" 2>&1); then
		quorate_fail "cannot delete $dir: ${error##*: }"
	fi
)
