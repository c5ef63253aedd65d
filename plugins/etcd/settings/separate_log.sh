# shellcheck shell=sh disable=SC2154
# A write-ahead log outside the data directory (options.walDir), which is in $quorate_log_dir.

# DIR: sets etcd_wal to the log that belongs to this data. A new cluster is prepared with its log inside. A mark in there says
# that it has yet to be moved; a log in there without that mark may be an old copy.
# Reads: quorate_log_dir (from src/node/shell.ts).
etcd_find_log() {
	etcd_wal=$1/member/wal
	case $1 in *.quorate-next | *.quorate-next/*) return ;; esac
	[ -e "$etcd_wal/.quorate-move" ] || etcd_wal=${quorate_log_dir:-$etcd_wal}
}

# UNIT DIR: moves the log of a new cluster to its place. It may be interrupted at any point: it has one segment.
# Reads: quorate_log_dir (from src/node/shell.ts).
etcd_move_log() (
	inside=$2/member/wal
	[ -e "$inside/.quorate-move" ] || exit 0
	etcd_log_folders "$1" && quorate_open "$inside" && quorate_enter "$quorate_log_dir" || exit
	for segment in /proc/self/fd/8/*.wal; do
		cp -pPT --remove-destination -- "$segment" ./.copy && quorate_sync ./.copy && mv -T -- ./.copy "./${segment##*/}" || exit
	done
	quorate_sync . && rm /proc/self/fd/8/.quorate-move && quorate_sync /proc/self/fd/8/ && quorate_enter "$2/member" && rm -r ./wal
)

# UNIT: creates the log directory. At its first start etcd replaces that directory, so it must be able to write to the one above.
# Reads: quorate_log_dir (from src/node/shell.ts).
etcd_log_folders() {
	quorate_data_dir "$1" "${quorate_log_dir%/*}" && quorate_data_dir "$1" "$quorate_log_dir" || return
	etcd_user=$(sv_value "$1" User)
	# shellcheck disable=SC2016
	runuser -u "${etcd_user:-root}" -- sh -c 'test -w "$0"' "${quorate_log_dir%/*}" ||
		quorate_fail "etcd creates its log beside $quorate_log_dir: let the user $etcd_user write to ${quorate_log_dir%/*}"
}
