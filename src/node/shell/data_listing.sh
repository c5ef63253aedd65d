# The part of the node check that lists a member's data directories. It changes nothing.

# PATH: prints the copies of this data directory that were set aside, one path a line. PATH has no symbolic links. A log that
# was set aside is only printed if the data of the same name is missing.
# Reads: quorate_log_dir, quorate_only_file (from src/node/shell.ts).
quorate_asides() {
	for quorate_aside in "$1".quorate-*-*-* "$1"/.quorate-*-*-*; do
		[ -z "${quorate_only_file-}" ] || [ -e "$quorate_aside/$quorate_only_file" ] || continue
		[ ! -d "$quorate_aside" ] || [ -L "$quorate_aside" ] || printf '%s\n' "$quorate_aside"
	done
	[ -n "${quorate_log_dir-}" ] && quorate_log=$(readlink -m -- "$quorate_log_dir") || return 0
	for quorate_aside in "$quorate_log".quorate-*-*-* "$quorate_log"/.quorate-*-*-*; do
		quorate_name=quorate-${quorate_aside##*.quorate-}
		[ ! -d "$quorate_aside" ] || [ -L "$quorate_aside" ] || [ -d "$1.$quorate_name" ] || [ -d "$1/.$quorate_name" ] ||
			printf '%s\n' "$quorate_aside"
	done
}

# DIR [PATH…]: prints when the data and these paths were changed, one time a line. A mount point itself is left out: a recovery
# prepares its data in there, which changes none of the member's.
quorate_change_times() (
	data=$1
	[ -L "$data" ] || ! timeout 1 mountpoint -q -- "$data" || shift
	timeout 1 stat -c %Z -- "$@" "$data"/* "$data"/*/* "$data"/*/*/* 2>/dev/null
)
