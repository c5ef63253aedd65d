# Tests whether a file of settings was never used. src/playbook/checks/sample_settings.ts has the rest of the test.

# PROCESS FILE DIR…: no such process has FILE on its command line, and the data directories that FILE names hold nothing.
quorate_is_unused_sample() (
	sample_process=$1 sample_file=$2
	shift 2
	[ $# -gt 0 ] || exit
	for sample_dir; do
		quorate_holds_nothing "$sample_dir" || exit
	done
	for sample_pid in $(quorate_list_processes "$sample_process" | cut -d ' ' -f 1); do
		if quorate_process_names_file "$sample_pid" "$sample_file"; then exit 1; fi
	done
)

# DIR: it is missing or empty, and no disk that belongs there is unmounted. What cannot be read may hold data.
# Reads: quorate_near, quorate_path (from quorate_near).
quorate_holds_nothing() (
	case $1 in /*) ;; *) exit 1 ;; esac
	quorate_near "$1" || exit
	entries=$(timeout 2 ls -A -- "$quorate_near/") || exit
	if [ "$quorate_near" = "$quorate_path" ]; then
		[ -z "$entries" ] || [ "$entries" = lost+found ] || exit
	fi
	[ -z "$(quorate_unmounted "$quorate_path")" ]
)

# PID FILE: an argument of the process is a path to FILE, also as the value of a flag.
quorate_process_names_file() (
	cd "/proc/$1/cwd" 2>/dev/null || cd / || exit
	quorate_process_words "$1" | grep -F -- "${2##*/}" | while IFS= read -r word; do
		if [ "${word#-*=}" -ef "$2" ]; then echo "$word"; fi
	done | grep -q .
)
