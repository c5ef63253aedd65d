# The functions that every supervisor defines to query a unit, implemented with systemd. Their comments are the contract.
# primitives.sh has the functions that change a unit.

# UNIT: the supervisor's part of the node check. Asks `unit` (for Supervisor.read), `fence` (exit code 0: it is on the disk), and
# optionally `dependents`, `at-boot` and `last-log` (of a failed start). Sets $main, the main process or nothing, and $cgroup.
# Reads: dir (from the caller).
sv_check() {
	ask unit 3 systemctl show -p Id,Type,LoadState,ActiveState,UnitFileState,NRestarts,Result,MainPID \
		-p ControlGroup,FragmentPath,DropInPaths,EnvironmentFiles,InvocationID,RequiredBy,BoundBy \
		-p ConsistsOf,ExecStartPre,ExecMainCode,ExecMainStatus,User,Group,SupplementaryGroups -- "$1"
	main='' cgroup='' id='' started_as='' has_failed='' needed_by='' is_enabled=''
	while IFS='=' read -r key value; do
		case $key=$value in
		Id=*) id=$value ;;
		UnitFileState=enabled) is_enabled=yes ;;
		MainPID=*) main=${value#0} ;;
		FragmentPath=/etc/*) systemd_check_hidden "$value" ;;
		ControlGroup=*) cgroup=$value ;;
		InvocationID=*) started_as=$value ;;
		ActiveState=failed | ActiveState=activating) has_failed=yes ;;
		RequiredBy=?* | BoundBy=?* | ConsistsOf=?*) needed_by=yes ;;
		esac
	done <unit.out
	systemd_check_owner "${id:-$1}" "$main" "$dir"
	[ -z "$needed_by" ] || ask dependents 0 sv_dependents "$1"
	[ -z "$is_enabled" ] || [ -e "/etc/systemd/system/multi-user.target.wants/${id:-$1}" ] || ask at-boot 0 systemd_at_boot "${id:-$1}"
	[ -z "$has_failed" ] || [ -z "$started_as" ] || [ -n "$main" ] || ask last-log 0 systemd_last_log "$started_as"
	[ ! -e last-log.out ] || ask_beside changed-since-exit 0 systemd_changed_since_exit "$1" "$dir"
	# An existing fence may be under the name of an alias.
	ask fence 0 test -e "/etc/systemd/system/${id:-$1}.d/quorate-fence.conf" -o -e "/etc/systemd/system/$1.d/quorate-fence.conf"
}

# SECONDS UNIT PROPERTY…: prints lines PROPERTY=VALUE, in systemd's names and values. A supervisor has to know Id, LoadState,
# ActiveState, UnitFileState, MainPID, User and ControlGroup; it leaves out what it does not know.
sv_show() {
	sv_seconds=$1 sv_unit=$2
	shift 2
	for sv_property; do shift && set -- "$@" -p "$sv_property"; done
	timeout "$sv_seconds" systemctl show "$@" -- "$sv_unit"
}

# UNIT PROPERTY: prints the value of one property.
sv_value() {
	timeout 10 systemctl show -p "$2" --value -- "$1"
}

# UNIT: prints active, activating, deactivating, inactive or failed; nothing if the supervisor does not answer.
sv_state() {
	timeout 10 systemctl is-active -- "$1" 2>/dev/null
}

# UNIT…: prints the active units that depend on these, directly or through others, one a line.
sv_dependents() (
	set -f
	visited=" $* " next=$* depth=0
	while [ -n "$next" ]; do
		# shellcheck disable=SC2086
		shown=$(timeout 5 systemctl show -p Id,ActiveState,RequiredBy,BoundBy,ConsistsOf -- $next) || exit
		next='' id='' state='' by=''
		while IFS='=' read -r key value; do
			case $key in
			Id) id=$value ;;
			ActiveState) state=$value ;;
			RequiredBy | BoundBy | ConsistsOf) by="$by $value" ;;
			'')
				# A target runs nothing; the units that it stops are listed themselves.
				case $depth/$id/$state in 0/* | *.target/*) ;; */active | */activating | */reloading) printf '%s\n' "$id" ;; esac
				for one in $by; do
					case $visited in *" $one "*) ;; *) visited="$visited$one " next="$next $one" ;; esac
				done
				id='' state='' by=''
				;;
			esac
		done <<-END
			$shown

		END
		depth=$((depth + 1))
	done
)

# UNIT [INVOCATION]: prints the end of the log of its last start, or of that one.
sv_logs() {
	set -- "${2-$(sv_value "$1" InvocationID)}"
	quorate_last_words "_SYSTEMD_INVOCATION_ID=$1" + "INVOCATION_ID=$1"
}

# [reload]: after quorate_can_return, refuses with quorate_stays if it could not start $unit again. Optional.
# Reads: trial_name, trial_own (from quorate_unit_fits); unit (from the caller).
sv_can_start() (
	# An edit of the unit counts from the next reload on, which may come at any time. So it is loaded and tested before a stop.
	[ "${1-}" != reload ] || ! systemd_is_edited "$unit" || systemd_reload || exit
	trial_shown=$(start_show 10 "$unit" -p Id -p LoadState -p ExecStartPre -p User \
		-p DynamicUser -p RootDirectory -p RootImage -p RuntimeDirectory -p StateDirectory -p CacheDirectory -p LogsDirectory -p FragmentPath \
		-p Requires -p Requisite -p BindsTo) ||
		{ quorate_fail "systemctl show $unit failed"; exit; }
	state=$(printf '%s\n' "$trial_shown" | sed -n 's/^LoadState=//p') path=$(printf '%s\n' "$trial_shown" | sed -n 's/^FragmentPath=//p')
	[ "$state" = loaded ] && [ -e "${path:-/}" ] || { quorate_stays "the file of $unit is missing or unusable (LoadState=$state)" "correct the unit"; exit; }
	quorate_unit_fits && systemd_has_requirements && systemd_meets_conditions && systemd_passes_guard "$trial_name" || exit
	case $trial_own in Root*) exit 0 ;; esac
	printf '%s\n' "$trial_shown" | sed -nE 's/^ExecStart(Pre)?=\{ path=([^;]*) ; .* ; ignore_errors=no .*/\2/p' | while IFS= read -r program; do
		case $program in /*) [ -x "$program" ] ;; *) command -v "$program" >/dev/null ;; esac ||
			{ quorate_stays "$unit runs $program, which is missing or not executable" "install it again, or correct the unit"; exit; }
	done
)

# The units that the one in trial_shown requires exist, and are not masked. systemd quotes escaped names, which are those of devices and mounts.
# Reads: trial_shown (from sv_can_start); unit (from the caller).
systemd_has_requirements() {
	# shellcheck disable=SC2046
	set -- $(printf '%s\n' "$trial_shown" | sed -nE 's/^(Requires|Requisite|BindsTo)=//p' | tr ' ' '\n' | grep -v '["\\*?]')
	[ $# -gt 0 ] || return 0
	for state in $(timeout 10 systemctl show -p LoadState --value -- "$@"); do
		case $state in
		not-found | masked | bad-setting) quorate_stays "$unit requires $1, whose LoadState is $state" "correct either unit" || return ;;
		esac
		shift
	done
}

# With a failed condition on a path, systemd stops the unit and skips its start. A list that is reset, or has specifiers, is not judged.
# Reads: unit (from the caller).
systemd_meets_conditions() {
	conditions=$(systemctl cat -- "$unit" 2>/dev/null | grep -E '^(Condition|Assert)(Path|File|Directory)[A-Za-z]*=') || return 0
	! printf '%s\n' "$conditions" | grep -qE '%|=[[:space:]]*$' || return 0
	failed=$(printf '%s\n' "$conditions" | tr '\n' '\000' | xargs -0 systemd-analyze condition 2>&1) ||
		! failed=$(printf '%s\n' "$failed" | grep -oE '(Condition|Assert)[A-Za-z]+=.* failed') ||
		quorate_stays "in $unit, $(printf '%s\n' "$failed" | tail -n 1)" "put that path back, or correct the unit"
}

# UNIT: after sv_check, prints the last lines that the running process has logged. Optional.
# If the service keeps crashing, it may also ask `crash-log`: the end of the log of the process that exited last.
# Reads: started_as (from sv_check).
sv_recent_log() {
	! grep -qE '^NRestarts=([2-9]|[1-9][0-9])' unit.out || (ask crash-log 0 systemd_crash_log)
	[ -z "$started_as" ] || timeout 2 journalctl -q -n 200 --no-pager -o cat "_SYSTEMD_INVOCATION_ID=$started_as" | cut -c 1-1000
}
