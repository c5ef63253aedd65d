# Functions for the tests of what an emergency needs (src/playbook/contract/capabilities/readiness.ts). They change nothing.

# ALTERNATIVE PROGRAM…: these programs are on the PATH. ALTERNATIVE is what else helps, or empty.
quorate_needs_programs() {
	quorate_alternative=$1 quorate_absent=''
	shift
	for quorate_one; do
		command -v "$quorate_one" >/dev/null || quorate_absent=${quorate_absent:+$quorate_absent and }$quorate_one
	done
	[ -z "$quorate_absent" ] ||
		quorate_refuse "the host lacks $quorate_absent" "install $quorate_absent${quorate_alternative:+, $quorate_alternative}"
}

# DIR COPIES RESERVE FILE…: the file system of DIR has room for so many copies of these files, and RESERVE KiB more.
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
