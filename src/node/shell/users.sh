# Chooses the user that runs a program of the service. Root runs only what nobody else can replace (SECURITY.md).
#
# 65533 is the id of the unprivileged user. `[ -O /proc/1 ]` tests whether this shell runs as root.
# The functions that choose set quorate_become, the words to put before a command, which are empty for root; and quorate_uid and
# quorate_gid. The unit is $quorate_service_unit, or $unit in a check.

# PATH…: chooses root if only root can replace these programs or files, and otherwise the unit's user. If the unit runs
# as root, chooses the owner of the files instead, or an unprivileged user if there is no single owner.
quorate_user_for() {
	quorate_become='' quorate_uid=0 quorate_gid=0
	[ -O /proc/1 ] || return 0
	quorate_others=$(quorate_replacers "$@")
	[ -n "$quorate_others" ] || return 0
	quorate_unit_user || case $quorate_others in
	*[!0-9]*) quorate_set_user 65533 ;;
	*) quorate_set_user "$quorate_others" ;;
	esac
}

# PATH…: always chooses the unit's user, for a program that also loads code from outside PATH. Falls back to
# quorate_user_for if the unit runs as root.
quorate_service_user() {
	quorate_unit_user || [ $? = 2 ] || quorate_user_for "$@"
}

# Chooses the unit's user. Returns 1 if that user is root or does not exist. If the supervisor does not answer, chooses
# an unprivileged user and returns 2.
# Reads: quorate_noted_group, quorate_noted_groups, quorate_noted_user (from quorate_note_unit_user or quorate_note_property).
# Reads: quorate_noted_unit (from quorate_note_unit_user); quorate_service_unit (from src/node/shell.ts); unit (from the caller).
quorate_unit_user() {
	quorate_become='' quorate_uid=0 quorate_gid=0
	set -- "${quorate_service_unit:-${unit-}}"
	[ -n "$1" ] && [ -O /proc/1 ] || return
	if [ "${quorate_noted_unit-}" != "$1" ]; then
		quorate_unread=$(sv_show 5 "$1" User Group SupplementaryGroups 2>/dev/null) || { quorate_set_user 65533; return 2; }
		quorate_note_unit_user "$1" </dev/null
		while quorate_next_line; do quorate_note_property; done
	fi
	# shellcheck disable=SC2086
	[ -n "$quorate_noted_user" ] && quorate_set_user "$quorate_noted_user" "$quorate_noted_group" $quorate_noted_groups
}

# UNIT: keeps its user and groups from the properties on standard input, so that a check asks the supervisor only once.
quorate_note_unit_user() {
	quorate_noted_unit=$1 quorate_noted_user='' quorate_noted_group='' quorate_noted_groups=''
	while IFS= read -r quorate_setting; do quorate_note_property; done
}

# Reads: quorate_setting (from quorate_note_unit_user or quorate_next_line).
quorate_note_property() {
	case $quorate_setting in
	User=*) quorate_noted_user=${quorate_setting#*=} ;;
	Group=*) quorate_noted_group=${quorate_setting#*=} ;;
	SupplementaryGroups=*) quorate_noted_groups=${quorate_setting#*=} ;;
	esac
}

# Moves the first line of $quorate_unread to $quorate_setting. This avoids a here-document: before 5.1, bash skips a
# command with one if the disk is full.
quorate_next_line() {
	[ -n "$quorate_unread" ] || return
	set -- '
'
	quorate_setting=${quorate_unread%%"$1"*}
	quorate_unread=${quorate_unread#"$quorate_setting"}
	quorate_unread=${quorate_unread#"$1"}
}

# USER [GROUP [MORE…]]: chooses USER (a name or number), with its own groups and the given ones. Returns 1 if USER is
# root or does not exist.
quorate_set_user() {
	quorate_become='' quorate_uid=0 quorate_gid=0 quorate_number=$1
	[ -O /proc/1 ] && [ "$1" != root ] || return
	case $1 in *[!0-9]*) quorate_number=$(id -u -- "$1" 2>/dev/null) || return ;; esac
	[ "$quorate_number" != 0 ] || return
	quorate_numbers=$(id -G -- "$1" 2>/dev/null) || quorate_numbers=65533
	quorate_uid=$quorate_number quorate_gid=${quorate_numbers%% *} quorate_main=${2-}
	shift
	for quorate_group; do
		case $quorate_group in *[!0-9]*) quorate_number=$(getent group "$quorate_group" | cut -d : -f 3) ;; *) quorate_number=$quorate_group ;; esac
		[ -n "$quorate_number" ] || continue
		quorate_numbers="$quorate_numbers $quorate_number"
		[ "$quorate_group" != "$quorate_main" ] || quorate_gid=$quorate_number
	done
	quorate_groups=$quorate_gid
	for quorate_number in $quorate_numbers; do quorate_groups=$quorate_groups,$quorate_number; done
	if command -v setpriv >/dev/null; then
		quorate_become="setpriv --reuid=$quorate_uid --regid=$quorate_gid --groups=$quorate_groups"
	else
		quorate_become="chroot --userspec=+$quorate_uid:+$quorate_gid --groups=$quorate_groups --skip-chdir /"
	fi
}

# PATH…: prints the ids of the users besides root who can replace one of these paths, or a file in the two levels below it. If there is
# none, but a group or everybody can, it prints `shared`.
# Reads: walk_parts, walk_real (from quorate_walk).
quorate_replacers() (
	set -f
	users='' shared='' IFS='
'
	for path; do
		quorate_walk "$path" quorate_read_link 2>/dev/null || { shared=shared && continue; }
		closed=none sticky=''
		# shellcheck disable=SC2086
		for line in $(stat -c '%u %f %n' -- $walk_parts 2>/dev/null || echo missing); do
			[ "$line" != missing ] || { shared=${shared:-$sticky} && continue; }
			owner=${line%% *} line=${line#* } mode=$((0x${line%% *})) line=${line#* }
			sticky=''
			case $line in "$closed"/*) continue ;; esac
			quorate_add_replacer "$owner"
			# The fields are: owner, file type (4 directory, 8 regular file), writable by group or others, sticky, and
			# searchable by group or others. In a sticky directory, other users can only create missing entries.
			case $owner/$((mode >> 12))/$((mode & 18))/$((mode & 512))/$((mode & 9)) in
			0/4/0/*/0) closed=$line ;;
			0/4/[!0]*/512/*) sticky=shared ;;
			0/[48]/[!0]*) shared=shared ;;
			esac
		done
		case $walk_real/ in "$closed"/*) continue ;; esac
		[ ! -d "$walk_real" ] || command -v find >/dev/null || shared=shared
		# shellcheck disable=SC2044 # It prints numbers.
		[ ! -d "$walk_real" ] || for owner in $(find -L "$walk_real" -maxdepth 2 ! -type l \( ! -user 0 -o -perm /022 \) -printf '%U\n' 2>/dev/null); do
			shared=shared
			quorate_add_replacer "$owner"
		done
	done
	printf %s "${users:-$shared}"
)

# ID: the part of quorate_replacers that lists each user once.
quorate_add_replacer() {
	case " 0 $users " in *" $1 "*) ;; *) users=${users:+$users }$1 ;; esac
}

# NAME: sets quorate_tool to the path of a program on the PATH or in $quorate_tools, or returns 1. That folder is kept
# off the PATH, because its owner could otherwise add a program of any name.
# Reads: quorate_tools (from plugins/etcd/tools_dir.ts).
quorate_find_tool() {
	quorate_tool=$1 quorate_folders=$PATH:${quorate_tools-}:
	case $1 in */*) return 0 ;; esac
	while [ -n "$quorate_folders" ]; do
		set -- "$1" "${quorate_folders%%:*}"
		quorate_folders=${quorate_folders#*:}
		[ -z "$2" ] || [ ! -f "$2/$1" ] || [ ! -x "$2/$1" ] || { quorate_tool=$2/$1 && return; }
	done
	return 1
}

# SECONDS NAME ARGUMENT…: replaces this shell with a tool of the service, as the user that quorate_user_for chooses. The variables
# that $quorate_credentials names are lent to that user.
# Reads: quorate_credentials (from the caller); quorate_tool (from quorate_find_tool).
quorate_exec_tool() {
	quorate_limit_seconds=$1 quorate_become=''
	! quorate_find_tool "$2" || quorate_user_for "$quorate_tool"
	shift 2
	# shellcheck disable=SC2086
	quorate_lend_variables ${quorate_credentials-} || exit
	# shellcheck disable=SC2086
	quorate_exec_timeout -k 1 "$quorate_limit_seconds" $quorate_become "$quorate_tool" "$@"
}

# FILE PREFIX: exports the variables that a shell script sets. If another user can replace FILE, it runs as that user, and only the
# variables with PREFIX count. quorate_loaded then lists those that it has changed.
# Reads: quorate_become (from quorate_user_for); quorate_setting (from quorate_next_line).
quorate_load_variables() {
	quorate_loaded='' quorate_loaded_from=$1
	if ! quorate_values=$(
		quorate_user_for "$1"
		[ -n "$quorate_become" ] || exit 0
		# shellcheck disable=SC2016,SC2086
		text=$(quorate_read "$1") && echo foreign && printf '%s\n' "$text" |
			timeout -k 1 3 env -i "PATH=$PATH" $quorate_become sh -ac 'eval "$(cat)" >/dev/null; exec env' "$1"
	); then
		quorate_fail "cannot load $1"
		return
	fi
	# No output means that no other user had to run the file, so this shell can load it directly.
	[ -n "$quorate_values" ] || {
		quorate_options=$-
		set -a
		# shellcheck disable=SC1090
		. "$1"
		set -- $?
		case $quorate_options in *a*) ;; *) set +a ;; esac
		return "$1"
	}
	quorate_unread=$quorate_values
	while quorate_next_line; do
		quorate_property=${quorate_setting%%=*}
		case $quorate_property in "$quorate_setting" | *[!A-Z0-9_]*) continue ;; "$2"*) ;; *) continue ;; esac
		# OpenSSL may treat a key name that is not an absolute path as a library to load.
		case $quorate_setting in
		"$quorate_property=" | "$quorate_property=/"*) ;;
		*) case $quorate_property in *CERT | *KEY) quorate_fail "$quorate_property in $1 must be an absolute path"; return ;; esac ;;
		esac
		eval "[ \"\${$quorate_property-}\" = \"\${quorate_setting#*=}\" ]" || quorate_loaded="$quorate_loaded $quorate_property"
		export "${quorate_setting?}"
	done
}
