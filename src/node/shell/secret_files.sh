# Closes a file of settings to other users if it holds a secret. The service must still read that file, so its mode changes only if
# the service's users are known, and only if each of them is then seen to read it.

# Succeeds if a line of standard input assigns a secret. The token of etcd's first start only seeds the cluster's ids.
# Reads: quorate_secret_line (from src/node/shell.ts).
quorate_has_secret() (
	quorate_secret_line_pattern
	grep -viE '^[[:space:]]*[#!]|initial[_-]cluster[_-]token' | grep -qiE -- "$quorate_secret_line"
)

# FILE KEY=VALUE…: call it before these settings are written. If one is a secret, it closes FILE, and first creates it if it is missing.
# It never fails for the mode, because the write may be a repair. The task `close-secrets` follows once the member runs.
quorate_before_secrets() (
	file=$1
	shift
	printf '%s\n' "$@" | quorate_has_secret || exit 0
	[ -e "$file" ] || quorate_write "$file" 644 </dev/null || exit
	if quorate_runs_as_unit_user; then quorate_close_file "$file" 2>/dev/null; fi
	exit 0
)

# Succeeds if the service is known to run as its unit's user. Under a unit of root, it may drop its privileges, which its data shows.
# Reads: quorate_service_dir (from src/node/shell.ts); quorate_uid (from quorate_unit_user).
quorate_runs_as_unit_user() (
	quorate_unit_user
	case $? in
	0) exit 0 ;;
	2) exit 1 ;;
	esac
	owners=$(find "${quorate_service_dir:-/nonexistent}/" -mindepth 2 -maxdepth 3 -type f -printf '%U\n' 2>/dev/null | sort -u)
	[ "$owners" = "$quorate_uid" ]
)

# PID FILE…: prints the user and the groups of the process, and then those of the files, and of their copies, that show a secret to
# every user. Prints nothing if there are none.
quorate_exposed_files() (
	[ -n "$1" ] || exit 0
	reader=$(sed -nE 's/^[UG]id:[[:space:]]*[0-9]+[[:space:]]+([0-9]+).*/\1/p;s/^Groups://p' "/proc/$1/status" 2>/dev/null | tr '\t\n' '  ')
	[ -n "$reader" ] || exit 0
	shift
	for path; do
		path=$(readlink -f -- "$path") || continue
		# ZooKeeper keeps the former zoo.cfg as zoo.cfg.bak.
		for file in "$path" "$path.bak" "$path".quorate-*; do
			[ -f "$file" ] && [ ! -L "$file" ] || continue
			case $(stat -c %a -- "$file") in *[0-3]) continue ;; esac
			quorate_has_secret <"$file" || continue
			printf '%s\n' ${reader:+"$reader"} "$file"
			reader=''
		done
	done
)

# FILE [UID GID GROUP…]: takes all rights on FILE from other users. The unit's user, and a process with these ids, can still read it,
# if necessary through their group. Otherwise FILE stays as it was.
# Reads: quorate_gid (from quorate_unit_user).
quorate_close_file() (
	file=$1
	shift
	quorate_open "$file" || exit
	before=$(stat -Lc '%a %g' /proc/self/fd/8) || exit
	case ${before% *} in *[0-3]) exit 0 ;; esac
	chmod o= /proc/self/fd/8 || exit
	if quorate_readers_can "$@"; then exit 0; fi
	if chgrp "$quorate_gid" /proc/self/fd/8 && chmod g=rX /proc/self/fd/8 && quorate_readers_can "$@"; then exit 0; fi
	chgrp "${before#* }" /proc/self/fd/8
	chmod "${before% *}" /proc/self/fd/8
	quorate_fail "$file holds a secret, but the service could not read it with the mode 640: give the file a group of the service's user"
)

# [UID GID GROUP…]: succeeds if the unit's user and this one can open the file of descriptor 8. Otherwise the one that cannot is chosen.
quorate_readers_can() {
	quorate_unit_user
	[ $? != 2 ] && quorate_user_can -r /proc/self/fd/8 || return
	[ $# = 0 ] || ! quorate_set_user "$@" || quorate_user_can -r /proc/self/fd/8
}
