# Passes directories and files between root and the user that users.sh has chosen. Root fills a directory while it is private, gives
# it away, and takes it back before it works in there again.

# DIR: creates a directory that only root can enter, and opens it as /proc/self/fd/6. That name stays valid if the owner of the
# directory above replaces DIR.
quorate_private_dir() {
	private_dir=$1
	private_parent=$(quorate_real_path "${private_dir%/*}/") || return
	private_path=${private_parent%/}/${private_dir##*/}
	mkdir -m 700 -- "$private_path" || return
	exec 6<"$private_path/."
	# The open directory must be the one that was just created: it has that path, belongs to root, and is empty.
	if [ "$(readlink /proc/self/fd/6)" = "$private_path" ] && [ -O /proc/self/fd/6 ] && [ -z "$(ls -A /proc/self/fd/6/)" ]; then
		return 0
	fi
	quorate_fail "$private_dir has just been replaced"
}

# DIR MODE OWNER: creates a directory and those above it, or sets the mode and the owner (USER:GROUP) of an existing one.
quorate_make_dir() (
	dir=$1 mode=$2 owner=$3
	real_dir=$(quorate_real_path "$dir") || exit
	(umask 022 && mkdir -p -- "$real_dir") || exit
	# From inside the directory, nobody can replace it with a link any more.
	quorate_enter_real "$real_dir" || exit
	chmod -- "$mode" . && chown -- "$owner" .
)

# PATH…: gives these files and directories, which are in a directory of root, to the chosen user.
# Reads: quorate_become, quorate_gid, quorate_uid (from the caller).
quorate_give() {
	if [ -n "$quorate_become" ]; then chown -R -- "$quorate_uid:$quorate_gid" "$@"; fi
}

# DIR: gives DIR and its contents back to root. Its parent must belong to root. Fails if DIR contains a link or a special file, which
# root must not follow.
quorate_reclaim() {
	quorate_close_tree "$1" || return
	# /proc/self belongs to the user who runs this shell.
	chown -R --reference=/proc/self/ -- "$1"
}

# DIR: makes DIR and the directories in it writable only by root, each before it is read. Fails at a link or a special file.
# The argument has no name, because the recursion would overwrite that variable.
quorate_close_tree() {
	chown -h --reference=/proc/self/ -- "$1" || return
	chmod go-w -- "$1" || return
	for tree_entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
		if [ ! -L "$tree_entry" ]; then
			if [ -d "$tree_entry" ]; then
				quorate_close_tree "$tree_entry" || return
				continue
			fi
			# A pattern that matches nothing stays as a name that does not exist.
			if [ -f "$tree_entry" ] || [ ! -e "$tree_entry" ]; then continue; fi
		fi
		quorate_fail "${tree_entry##*/} is a link or a special file, which the service does not create"
		return
	done
}

# DESCRIPTOR [DIR]: standard input becomes a file without a name that the chosen user can read. Sets quorate_lent to its path.
# Reads: quorate_uid (from the caller).
quorate_lend_text() {
	quorate_lent=$(mktemp "${2:-/run}/quorate.XXXXXX") && eval "exec $1<\"\$quorate_lent\"" && rm -- "$quorate_lent" || return
	quorate_lent=/proc/self/fd/$1
	cat >"$quorate_lent" && chown -- "$quorate_uid" "$quorate_lent"
}

# -r|-w FILE: whether the chosen user has that access. The shell's `test` asks the kernel. The program of uutils 0.12 compares only the
# mode, and so ignores supplementary groups, ACLs and the rights of root.
# Reads: quorate_become (from the caller).
quorate_user_can() {
	# shellcheck disable=SC2086
	$quorate_become sh -c 'test "$@"' sh "$@"
}

# DESCRIPTOR FILE [SOURCE]: sets quorate_lent to a path at which the chosen user can read FILE: FILE itself, or a copy in memory, as for
# a key that only root can read. SOURCE is the file that names FILE. A user that can replace it could name any file, and so gets only one
# that it can replace too.
# Reads: quorate_become, quorate_uid (from the caller); quorate_opened (from quorate_open).
quorate_lend() {
	quorate_lent=$2
	[ -n "$quorate_become" ] && [ -e "$2" ] && ! quorate_user_can -r "$2" || return 0
	quorate_lend_text "$1" </dev/null && (
		quorate_open "$2" || exit
		[ -z "${3-}" ] || [ -z "$(quorate_replacers "$3")" ] || [ "$(quorate_replacers "$quorate_opened")" = "$quorate_uid" ] || {
			quorate_fail "the user $quorate_uid cannot read $2, and Quorate does not lend it because that path comes from $3, which root" \
				"does not own alone. Let that user read $2, or give $3 and its folders to root"
			exit
		}
		cat <&8 >"$quorate_lent"
	)
}

# NAME…: lends the files that up to three variables name, and sets these to the new paths.
# Reads: quorate_become (from the caller); quorate_lent (from quorate_lend).
# Reads: quorate_loaded, quorate_loaded_from (from quorate_load_variables).
quorate_lend_variables() {
	[ -n "$quorate_become" ] || return 0
	quorate_descriptor=3
	for quorate_variable; do
		eval "quorate_lent=\${$quorate_variable-}"
		[ -n "$quorate_lent" ] || continue
		case "${quorate_loaded-} " in *" $quorate_variable "*) quorate_named_in=$quorate_loaded_from ;; *) quorate_named_in='' ;; esac
		quorate_lend "$quorate_descriptor" "$quorate_lent" "$quorate_named_in" && export "$quorate_variable=$quorate_lent" || return
		quorate_descriptor=$((quorate_descriptor + 1))
	done
}

# REFERENCE PATH: gives PATH, and all in it, the SELinux label of REFERENCE. A new directory has the label of the one above it, which a
# confined service, such as a container, may not use.
quorate_label() {
	label_reference=$1 label_path=$2
	if [ ! -e /sys/fs/selinux/enforce ]; then return 0; fi
	if ! chcon -R --reference="$label_reference" -- "$label_path" 2>/dev/null; then
		quorate_warn "the SELinux label of $label_reference was not copied"
	fi
}

# Before tools are copied into /var/cache/quorate. If that folder is new, it gets the file $quorate_cache_mark, by which an audit finds
# what it has to delete again (tool_cache.ts).
# Reads: quorate_cache_mark (from src/features/audit/tool_cache.ts).
quorate_mark_new_cache() {
	if [ -n "${quorate_cache_mark-}" ] && [ ! -e /var/cache/quorate ]; then
		mkdir -p /var/cache/quorate && : >"/var/cache/quorate/$quorate_cache_mark"
	fi
}
