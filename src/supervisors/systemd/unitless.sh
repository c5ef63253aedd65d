# Finds the members without a unit of their own, for `--from`; see src/playbook/checks/without_unit.ts.

# COMM: prints a line "PID WHERE UNIT" for each process with the name COMM. WHERE is `host`, `user` or `container`.
# A process may be in a unit that only happened to launch it, such as cron.service. Quorate must not stop such a unit, so UNIT
# is "-" in two more cases than a missing unit:
# - The unit is not the service's own. The answer `foreign-unit.PID` has its name and the reason.
# - systemd does not answer, so the unit cannot be examined. The answer `unproven-unit.PID` has its name.
systemd_proven_processes() (
	quorate_launch_process=$1 quorate_launch_names=${quorate_launch_names:-$1} quorate_launch_command=${quorate_launch_command:-"^([^ ]*/)?$1 "}
	found=$(quorate_list_processes "$1")
	[ -n "$found" ] || exit 0
	# If no process runs directly on the host, treat those under a per-user systemd as host processes without a unit.
	case $found in *' host '*) ;; *) found=$(printf '%s\n' "$found" | sed 's/ user .*/ host -/') ;; esac
	printf '%s\n' "$found" | while read -r id where unit; do
		if [ "$where" = host ] && [ "$unit" != - ]; then
			if ! why=$(systemd_why_foreign "$unit" "$id"); then
				tell "unproven-unit.$id" "$unit"
				unit=-
			elif [ -n "$why" ]; then
				tell "foreign-unit.$id" "$unit $why"
				unit=-
			fi
		fi
		printf '%s %s %s\n' "$id" "$where" "$unit"
	done
)

# PID: prints settings for a unit that would run this process, a line "--", and its arguments without their secrets.
systemd_describe_process() {
	printf '%s\n' "ExecStart=$(quorate_started_as "$1")" "WorkingDirectory=$(readlink -- "/proc/$1/cwd")"
	stat --printf 'User=%U\nGroup=%G\n' -- "/proc/$1"
	# Turns "Max open files  1024  4096  files" into "LimitNOFILE=1024:4096".
	sed -nE 's/^Max open files +([0-9]+) +([0-9]+).*/LimitNOFILE=\1:\2/p' "/proc/$1/limits"
	echo --
	quorate_process_words "$1" | sed 1d | quorate_mask_secrets literal=1
}

# After a plugin's probe, answers `unitless.PID` for each of its processes that has no unit.
systemd_describe_unitless() {
	[ ! -s processes.out ] || while read -r id where unit; do
		[ "$where $unit" != 'host -' ] || ask "unitless.$id" 0 systemd_describe_process "$id"
	done <processes.out
}
