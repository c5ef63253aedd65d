# shellcheck shell=sh disable=SC2154
# Handles a write-ahead log that is outside the data directory (options.walDir). Its directory is $quorate_log_dir.
#
# A recovery prepares the data of a new cluster with the log inside, and with the marker file member/wal/.quorate-move. The log is
# moved to its own directory before the first start. A log inside the data without that marker may be an old copy.

# DIR: sets etcd_wal to the directory of the log that belongs to the data in DIR.
# Reads: quorate_log_dir (from src/node/shell.ts).
etcd_find_log() {
	etcd_wal=$1/member/wal
	case $1 in *.quorate-next | *.quorate-next/*) return ;; esac
	[ -e "$etcd_wal/.quorate-move" ] || etcd_wal=${quorate_log_dir:-$etcd_wal}
}

# UNIT DIR: moves the log of a new cluster out of the data directory, if it has the marker. The log has only one segment, which
# appears by a rename. So this may be interrupted at any point, and repeated.
# Reads: quorate_log_dir (from src/node/shell.ts).
etcd_move_log() (
	unit=$1 dir=$2
	[ -e "$dir/member/wal/.quorate-move" ] || exit 0
	etcd_log_folders "$unit" || exit
	# This opens the old log as descriptor 8, so that etcd's user cannot replace it meanwhile.
	quorate_open "$dir/member/wal" || exit
	old_log=/proc/self/fd/8

	quorate_enter "$quorate_log_dir" || exit
	for segment in "$old_log"/*.wal; do
		cp -pPT --remove-destination -- "$segment" ./.copy || exit
		quorate_sync ./.copy || exit
		mv -T -- ./.copy "./${segment##*/}" || exit
	done
	quorate_sync . || exit

	# From here on, the moved log counts.
	rm "$old_log/.quorate-move" || exit
	quorate_sync "$old_log/" || exit
	quorate_enter "$dir/member" && rm -r ./wal
)

# UNIT: creates the log directory. At its first start etcd replaces that directory, so it must also be able to write to the parent.
# Reads: quorate_log_dir (from src/node/shell.ts).
etcd_log_folders() (
	unit=$1
	parent=${quorate_log_dir%/*}
	quorate_data_dir "$unit" "$parent" || exit
	quorate_data_dir "$unit" "$quorate_log_dir" || exit
	user=$(sv_value "$unit" User)
	# shellcheck disable=SC2016 # The inner shell expands $0.
	if ! runuser -u "${user:-root}" -- sh -c 'test -w "$0"' "$parent"; then
		quorate_fail "etcd creates its log beside $quorate_log_dir: let the user $user write to $parent"
	fi
)
