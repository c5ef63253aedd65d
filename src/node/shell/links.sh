# Follows symbolic links for root. The service's user owns its data directory, and often the folders of its settings, certificates and
# binaries. It can put a link there at any time, so a path is checked, opened, and then compared with what was opened.

# PATH FUNCTION: sets walk_real to PATH without links, and walk_parts to all that leads there, one path a line. FUNCTION sets walk_next
# to the target of the link walk_name in the folder walk_real. A path without links costs no process.
# Reads: walk_next (from quorate_judge_link or quorate_read_link).
quorate_walk() {
	walk_rest=$1 walk_real='' walk_parts=/ walk_links=0
	case $1 in /*) ;; *) walk_rest=$(pwd -P)/$1 ;; esac
	while [ -n "$walk_rest" ]; do
		walk_name=${walk_rest%%/*} walk_rest=${walk_rest#"$walk_name"} walk_rest=${walk_rest#/}
		case $walk_name in
		'' | .) continue ;;
		..) walk_real=${walk_real%/*} && continue ;;
		# Paths are written into marks, units and scripts, where a line break would begin another setting.
		*[[:cntrl:]]*) quorate_fail "$1 leads to a name with a control character: rename that"; return ;;
		esac
		walk_parts="$walk_parts
$walk_real/$walk_name"
		[ -L "$walk_real/$walk_name" ] || { walk_real=$walk_real/$walk_name && continue; }
		[ $((walk_links += 1)) -le 40 ] || { quorate_fail "$1 has too many levels of symbolic links"; return; }
		"$2" || return
		case $walk_next in /*) walk_real='' ;; esac
		walk_rest=$walk_next/$walk_rest
	done
	walk_real=${walk_real:-/}
}

# For quorate_walk: reads a link.
# Reads: walk_name, walk_real (from quorate_walk).
quorate_read_link() {
	walk_next=$(readlink -- "$walk_real/$walk_name")
}

# The same, and adds a line `OWNER PATH` to walk_foreign unless only root can have created the link.
# Reads: walk_name, walk_real (from quorate_walk).
quorate_judge_link() {
	quorate_enter_real "${walk_real:-/}" && walk_seen=$(stat -c '%u %f %i %z' -- . "./$walk_name") &&
		walk_next=$(readlink -- "./$walk_name") || return
	# shellcheck disable=SC2086
	set -- $walk_seen
	# The arguments 1 to 6 describe the folder, and 7 to 12 the link: owner, mode in hexadecimal, inode, and three words of ctime.
	# The link is trusted if the folder is ours, and neither its group nor others can write to it (18 is octal 022).
	[ ! -O . ] || [ $((0x$2 & 18)) != 0 ] || return 0
	# The file must be a link (file type 10), and the same one as before its target was read.
	[ $((0x$8 >> 12)) = 10 ] && [ "$(stat -c '%i %z' -- "./$walk_name")" = "$9 ${10} ${11} ${12}" ] ||
		{ quorate_fail "$walk_real/$walk_name has just been replaced"; return; }
	[ "$7" = 0 ] || walk_foreign="$walk_foreign$7 $walk_real/$walk_name
"
}

# PATH [VERB]: prints PATH without links; it may be missing. Fails if a link of another user leads to what is not that user's.
# Reads: walk_real (from quorate_walk).
quorate_real_path() (
	walk_foreign=''
	quorate_walk "$1" quorate_judge_link || exit
	[ -z "$walk_foreign" ] || {
		near=$walk_real
		while [ ! -e "$near" ]; do near=${near%/*} near=${near:-/}; done
		# Accept links of the current user, and of the owner of the target or of its nearest existing parent. For an existing
		# file, also accept those of its folder's owner.
		owners=" $(id -u) $(stat -c %u -- "$near") "
		[ -d "$walk_real" ] || [ "$near" != "$walk_real" ] || owners="$owners$(stat -c %u -- "${walk_real%/*}/") "
		printf %s "$walk_foreign" | while read -r owner link; do
			case $owners in *" $owner "*) continue ;; esac
			quorate_fail "Quorate does not ${2:-write to} $walk_real through the link $link, because the user $(stat -c %U -- "$link") owns" \
				"the link but not its target. If the link is correct, run \`chown -h root $link\`"
			exit
		done
	} || exit
	printf '%s\n' "$walk_real"
)

# PATH: fails if another user can use a symbolic link in PATH to make root write where that user cannot.
quorate_check_links() {
	quorate_real_path "$1" >/dev/null
}

# DIR: changes to this directory. Names that begin with ./ then stay in it, whatever is renamed meanwhile.
quorate_enter() {
	quorate_entered=$(quorate_real_path "$1") && quorate_enter_real "$quorate_entered"
}

# DIR: the same for a path that had no links when it was checked.
quorate_enter_real() {
	cd -P -- "$1" 2>/dev/null || { quorate_fail "cannot enter $1"; return; }
	[ "$PWD" = "$1" ] || quorate_fail "$1 has just been replaced"
}

# PATH: opens a file or a directory as /proc/self/fd/8, and sets quorate_opened to its path without links. Call it in a subshell:
# programs inherit the descriptor.
quorate_open() {
	quorate_opened=$(quorate_real_path "$1" read) || return
	[ -e "$quorate_opened" ] || { quorate_fail "$1: No such file or directory"; return; }
	[ -r "$quorate_opened" ] && [ ! -p "$quorate_opened" ] || { quorate_fail "cannot read $1"; return; }
	exec 8<"$quorate_opened"
	case $(readlink /proc/self/fd/8) in
	"$quorate_opened" | "$quorate_opened (deleted)") ;;
	*) quorate_fail "$1 has just been replaced" ;;
	esac
}

# FILE: prints it. Through a link that root does not follow, it prints only what the service's user may read.
# Reads: quorate_become (from quorate_user_for).
quorate_read() (
	if quorate_open "$1" 2>/dev/null; then exec cat <&8; fi
	exec 8<&-
	[ ! -e "$1" ] || { quorate_user_for "$1" && [ -n "$quorate_become" ] && $quorate_become cat -- "$1" 2>/dev/null && exit; }
	quorate_open "$1" && cat <&8
)

# FILE TARGET: copies a file with its owner, mode and times. TARGET is a new name in a directory that only root can write to.
quorate_copy() (
	quorate_open "$1" && cp -pT --reflink=auto -- /proc/self/fd/8 "$2"
)
