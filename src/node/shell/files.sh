# Writes files durably and atomically. The service's user may own a file's directory, and could replace any name in it with a link.
# So root enters the directory first (links.sh), and writes through a descriptor: 9 is a new file, and 8 the file that it replaces.

# PATH…: flushes these files and directories to the disk, and nothing else if the host's `sync` can do that.
quorate_sync() {
	# The kind of `sync` is detected once. That of uutils is a link to its one binary.
	if [ -z "${quorate_syncs-}" ]; then
		if command -v gnusync >/dev/null; then
			quorate_syncs=gnusync
		elif [ -L "$(command -v sync)" ]; then
			quorate_syncs="a link to $(sync --version 2>/dev/null)"
		else
			quorate_syncs=sync
		fi
	fi
	case $quorate_syncs in
	gnusync) gnusync -- "$@" ;;
	*uutils*)
		# With uutils, `sync FILE` flushes all disks, and `sync -d FILE` one file. For a directory, -d is not enough, because ext4
		# leaves its entries in the journal. So its file system is flushed.
		for sync_path; do
			if [ -d "$sync_path" ]; then
				sync -f -- "$sync_path" || return
			else
				sync -d -- "$sync_path" || return
			fi
		done
		;;
	# coreutils before 8.24 takes no arguments.
	*) sync -- "$@" 2>/dev/null || sync ;;
	esac
}

# PATH COMMAND…: creates PATH as a new, empty file in place of whatever was there, and runs COMMAND. COMMAND reaches the file as
# /proc/self/fd/9, which still names it if the owner of the directory replaces PATH with a link.
quorate_create() (
	# The variables have a prefix, because COMMAND may read those of the caller.
	create_path=$1
	shift
	create_name=$create_path create_from=$PWD
	case $create_path in
	/*)
		quorate_enter "${create_path%/*}/" || exit
		create_name=./${create_path##*/}
		;;
	esac
	rm -f -- "$create_name" || exit
	# With `set -C`, the redirection fails if somebody has created the file meanwhile.
	set -C
	exec 9>"$create_name"
	set +C
	if [ "$PWD" != "$create_from" ]; then
		cd -- "$create_from" 2>/dev/null || cd /
	fi
	# `set -C` does accept a link to a device.
	if [ ! -f /proc/self/fd/9 ]; then
		quorate_fail "$create_path is not a regular file"
		exit
	fi
	"$@"
)

# MODE [TEXT]: a COMMAND for quorate_create. It fills the new file with TEXT, or else with standard input, and sets its mode.
quorate_fill() {
	if [ $# -gt 1 ]; then
		printf '%s\n' "$2" >&9 || return
	else
		cat >&9 || return
	fi
	chmod -- "$1" /proc/self/fd/9
}

# MODEL: a COMMAND for quorate_create. It fills the new file with standard input, and gives it the owner, mode and ACL of the file MODEL.
quorate_fill_like() {
	# cp is run for the ACL. That of uutils sets no mode through a link, so chown and chmod follow.
	cp -p -- "$1" /proc/self/fd/9 &&
		cat >/proc/self/fd/9 &&
		chown --reference="$1" /proc/self/fd/9 &&
		chmod --reference="$1" /proc/self/fd/9
}

# PATH MODE [TEXT]: replaces PATH atomically with TEXT, or else with standard input.
quorate_replace() (
	path=$1
	shift
	name=./${path##*/}
	new=$name.quorate-new
	umask 077
	case $path in
	*/*) folder=$(quorate_real_path "${path%/*}/") || exit ;;
	*) folder=$(pwd -P) ;;
	esac
	if [ ! -e "$folder" ]; then
		quorate_fail "cannot write $path: No such file or directory"
		exit
	fi
	quorate_enter_real "$folder" || exit

	if error=$({ quorate_create "$new" quorate_fill "$@" && quorate_sync "$new" && mv -fT -- "$new" "$name" && quorate_sync .; } 2>&1); then
		exit 0
	fi
	rm -f -- "$new" 2>/dev/null
	quorate_fail "cannot write $path: ${error##*: }"
)

# PATH MODE [CHANGED]: replaces an operator's file atomically with standard input. An existing file keeps its owner and mode, and its
# previous content stays as PATH.quorate-TIME. MODE is for a new file. Equal content is not written, unless CHANGED is given.
quorate_write() (
	mode=$2 is_changed=${3-}
	umask 077
	path=$(quorate_real_path "$1") || exit
	if [ ! -e "$path" ]; then
		quorate_replace "$path" "$mode"
		exit
	fi

	quorate_open "$path" || exit
	quorate_enter "${path%/*}/" || exit
	name=./${path##*/} old=/proc/self/fd/8
	new=$name.quorate-new
	backup=$name.quorate-$(date -u +%Y%m%dT%H%M%SZ)
	if error=$(quorate_create "$new" quorate_fill_like "$old" 2>&1); then
		if [ -z "$is_changed" ] && [ "$(sha256sum <"$new")" = "$(sha256sum <"$old")" ]; then
			rm -f -- "$new"
			exit 0
		fi
		if error=$({ quorate_sync "$new" && quorate_keep_backup "$name" "$backup" && mv -fT -- "$new" "$name" && quorate_sync .; } 2>&1); then
			exit 0
		fi
	fi
	rm -f -- "$new"
	quorate_fail "cannot write $path: ${error##*: }"
)

# NAME BACKUP: keeps the file NAME, which is open as descriptor 8, under the name BACKUP.
quorate_keep_backup() {
	if ln -T -- "$1" "$2" 2>/dev/null; then return 0; fi
	# A backup from the same second has the older content, and stays.
	if [ -e "$2" ]; then return 0; fi
	# shellcheck disable=SC2094 # Both uses read it.
	quorate_create "$2" quorate_fill_like /proc/self/fd/8 </proc/self/fd/8
}

# FILE COMMAND…: passes FILE through this filter, and writes the result as quorate_write does.
quorate_edit() (
	file=$1
	shift
	quorate_open "$file" || exit
	# The final dot keeps the shell from dropping the line breaks at the end.
	text=$("$@" <&8 && echo .) || exit
	printf %s "${text%.}" | quorate_write "$file" 644
)
