# Functions for the tests of what an emergency needs (src/playbook/contract/capabilities/readiness.ts). They change nothing.

# ALTERNATIVE PROGRAM…: tests that these programs are on the PATH. ALTERNATIVE is another fix to suggest, or empty.
quorate_needs_programs() {
	quorate_alternative=$1 quorate_absent=''
	shift
	for quorate_one; do
		command -v "$quorate_one" >/dev/null || quorate_absent=${quorate_absent:+$quorate_absent and }$quorate_one
	done
	[ -z "$quorate_absent" ] ||
		quorate_refuse "the host lacks $quorate_absent" "install $quorate_absent${quorate_alternative:+, $quorate_alternative}"
}

# DIR COPIES RESERVE FILE…: tests that the file system of DIR has room for COPIES copies of the files, plus RESERVE
# KiB.
# Reads: quorate_near (from quorate_near).
quorate_needs_room() {
	quorate_near "$1" || return
	quorate_copies=$2 quorate_reserve=$3
	shift 3
	quorate_used=$(du -sckD -- "$@" 2>/dev/null | sed -n '$s/[^0-9].*//p')
	quorate_free=$(stat -f -c '%a * %S / 1024' -- "$quorate_near") || return
	# shellcheck disable=SC2004
	quorate_needed=$((${quorate_used:-0} * quorate_copies + quorate_reserve)) quorate_free=$(($quorate_free))
	[ "$quorate_free" -ge "$quorate_needed" ] ||
		quorate_refuse "$((quorate_needed / 1024)) MiB are needed in $quorate_near, and $((quorate_free / 1024)) MiB are free" "free some space there"
}

# DIR: tests that root can create files in DIR, or in its nearest existing parent.
# Reads: quorate_near (from quorate_near).
quorate_needs_writable() {
	quorate_near "$1" || return
	[ -w "$quorate_near" ] ||
		quorate_refuse "$quorate_near is not writable" "mount its file system read-write, and remove the immutable attribute if \`lsattr -d\` shows one"
}

# FIX FILE…: tests that these files exist, and are not empty.
quorate_needs_files() {
	quorate_fix=$1 quorate_absent=''
	shift
	for quorate_one; do
		[ -s "$quorate_one" ] || quorate_absent=${quorate_absent:+$quorate_absent, }$quorate_one
	done
	[ -z "$quorate_absent" ] || quorate_refuse "missing or empty: $quorate_absent" "$quorate_fix"
}

# USER [FOLDER]: tests that the unit's user can write to the data directory, or to FOLDER in it. USER applies if
# Quorate still has to write the unit. The test is skipped for a missing directory or a mount point, which Quorate
# prepares itself, and for a unit that may correct the owner.
# Reads: dir, unit (from the caller); quorate_noted_user (from quorate_note_unit_user or quorate_note_property).
quorate_needs_data_dir() (
	[ -d "$dir" ] && ! mountpoint -q -- "$dir" || exit 0
	if [ "$(sv_value "$unit" LoadState)" = not-found ]; then
		user=$1
		[ "$user" != root ] || exit 0
		quorate_set_user "$user" || quorate_set_user 65533
	else
		[ -z "$(sv_value "$unit" ExecStartPre)$(sv_value "$unit" StateDirectory)" ] && quorate_unit_user || exit 0
		user=$quorate_noted_user
	fi
	quorate_user_can -w "$dir" || quorate_user_can -w "$dir/${2-}" ||
		quorate_refuse "the user $user cannot write to $dir" "give that directory to $user, or remove it if it is empty"
)
