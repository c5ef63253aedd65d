# Removes the temporary folders of earlier node checks. A check removes its own folder, unless it gets SIGKILL.

# FOLDER…: deletes those that are abandoned. Usually all belong to scripts that run beside this one, which one `find` shows.
look_remove_abandoned() {
	for tmp; do
		[ -d "$tmp" ] || continue
		[ -n "$(find "$@" -maxdepth 0 -mmin +10)" ] || return 0
		look_remove_if_unused "$tmp"
	done
}

# FOLDER: deletes the folder of a check that no longer runs. A running check has its working directory there, except for a moment
# after it has created the folder. So the folder must also be old.
look_remove_if_unused() {
	[ ! -L "$1" ] && [ -O "$1" ] && [ -n "$(find "$1" -maxdepth 0 -mmin +10)" ] || return 0
	case $(ls -l /proc/[0-9]*/cwd) in '' | *"-> $1"*) return 0 ;; esac
	# An operator's folder may have such a name, but it has no answers.
	for answer in "$1"/*.code "$1"/0/*.code; do
		[ ! -f "$answer" ] || rm -rf --one-file-system -- "$1"
	done
	rmdir -- "$1"
}
