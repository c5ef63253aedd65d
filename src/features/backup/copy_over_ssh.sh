# Runs on the host of an `ssh://` target; see copy_over_ssh.ts.

# DIR: prints the names in DIR, or none if it is proven not to exist. Fails if a file system of /etc/fstab is missing there.
quorate_list_copies() {
	{ cat /etc/fstab 2>/dev/null || :; } | while read -r source point _ options _; do
		point=${point%/}
		case "$source $options" in '#'* | *bind*) continue ;; esac
		case $1/ in "${point:-none}"/*) ;; *) continue ;; esac
		[ -d "$point" ] && [ "$(stat -c %d -- "$point/.")" != "$(stat -c %d -- "$point/..")" ] ||
			{ echo "$point is in /etc/fstab, but is not mounted: mount it" >&2; exit 1; }
	done || return
	near=$1
	while [ ! -e "$near" ] && [ ! -L "$near" ]; do near=$(dirname -- "$near"); done
	[ -x "$near" ] || { echo "this user may not read $near" >&2; return 1; }
	[ "$near" != "$1" ] || ls -- "$1/"
}
