# The places at which the real start writes, and the test start does not: log files (log_files.ts), and a separate write-ahead log.

# UNIT FILE…: creates the missing folders of these files for the unit's user. A user that exists only while the unit runs gets none.
etcd_create_log_folders() (
	user=$(sv_value "$1" User)
	shift
	group=$(id -gn -- "${user:=root}" 2>/dev/null) || exit 0
	for file; do
		[ -e "${file%/*}/" ] || quorate_make_dir "${file%/*}" 750 "$user:$group" || exit
	done
)

# USER: chooses the user as which etcd will run, and sets etcd_user to its name. USER applies if Quorate still has to write the unit.
# Returns 1 if the unit prepares folders or has mounts of its own, so that the host's files prove nothing. The start guard does neither.
# Reads: quorate_noted_user (from quorate_note_unit_user or quorate_note_property); unit (from the caller).
etcd_choose_writer() {
	etcd_unit_has=$(sv_show 5 "$unit" LoadState ExecStartPre LogsDirectory StateDirectory RuntimeDirectory CacheDirectory \
		RootDirectory RootImage BindPaths DynamicUser) || return
	case $etcd_unit_has in
	*LoadState=not-found*)
		etcd_user=$1
		quorate_set_user "$1" || [ "$1" = root ] || quorate_set_user 65533
		return 0
		;;
	esac
	! printf '%s\n' "$etcd_unit_has" | sed '/^ExecStartPre=.*quorate/d' |
		grep -qE '^((ExecStartPre|[A-Za-z]+Directory|RootImage|BindPaths)=.|DynamicUser=yes)' || return
	quorate_unit_user
	[ $? != 2 ] || return
	etcd_user=${quorate_noted_user:-root}
}

# USER FILE: succeeds if etcd could not open this log file. Sets etcd_problem and etcd_fix.
# Reads: etcd_user (from etcd_choose_writer).
etcd_cannot_log() {
	etcd_choose_writer "$1" || return
	etcd_folder=${2%/*}
	if [ ! -d "$etcd_folder/" ]; then
		etcd_problem="the folder of etcd's log file $2 is missing" etcd_fix="create $etcd_folder for the user $etcd_user"
		return 0
	fi
	if [ -e "$2" ]; then etcd_written=$2; else etcd_written=$etcd_folder/.; fi
	etcd_problem="the user $etcd_user cannot write etcd's log file $2" etcd_fix="let $etcd_user write to ${etcd_written%/.}"
	! quorate_user_can -w "$etcd_written"
}

# USER FILE created|existing: tests that a joining node could open this log file. `created`: the join creates a missing folder.
# Reads: etcd_fix, etcd_problem (from etcd_cannot_log).
etcd_needs_log_file() {
	[ "$3" = existing ] || [ -e "${2%/*}/" ] || return 0
	! etcd_cannot_log "$1" "$2" || quorate_refuse "$etcd_problem" "$etcd_fix"
}

# FILE: the same before a member is stopped.
# Reads: etcd_fix, etcd_problem (from etcd_cannot_log).
etcd_can_log_again() {
	! etcd_cannot_log root "$1" || quorate_stays "$etcd_problem" "$etcd_fix"
}

# USER: tests that etcd could create its write-ahead log, which it does beside that directory (`wal.Create`). A join creates a missing
# parent, and gives a newly formatted disk to the user.
# Reads: etcd_user (from etcd_choose_writer); quorate_log_dir (from src/node/shell.ts).
etcd_needs_wal_parent() {
	etcd_folder=${quorate_log_dir%/*}
	[ -d "$etcd_folder" ] && ! quorate_is_new_disk "$etcd_folder" && etcd_choose_writer "$1" || return 0
	quorate_user_can -w "$etcd_folder" ||
		quorate_refuse "etcd creates its log beside $quorate_log_dir, where the user $etcd_user cannot write" "let $etcd_user write to $etcd_folder"
}
