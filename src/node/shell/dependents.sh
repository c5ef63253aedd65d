# When systemd stops a unit, it also stops the units that require it, and it does not start them again. So Quorate records those
# dependent units in the mark `dependents` before a stop, and starts them once the member runs again (S29).

# SERVICE UNIT: records the active units that a stop of UNIT would stop too. Call it before each stop of a member.
quorate_note_dependents() (
	service=$1 unit=$2
	active_units=$(sv_dependents "$unit") || exit 0
	[ -n "$active_units" ] || exit 0

	# The units of an earlier stop may not have been started yet, so they stay in the mark.
	recorded=$(sed -n 's/^units=//p' -- "/var/lib/quorate/$service/dependents" 2>/dev/null)
	set -f
	for dependent in $active_units; do
		case " $recorded " in
		*" $dependent "*) ;;
		*) recorded=${recorded:+$recorded }$dependent ;;
		esac
	done
	quorate_mark "$service" dependents "unit=$unit" "units=$recorded"
)

# SERVICE: starts the recorded units, if the service's own unit is active again. If one of them cannot be started, this fails,
# and the mark stays for the next run.
quorate_start_dependents() (
	service=$1
	mark=/var/lib/quorate/$service/dependents
	[ -e "$mark" ] || exit 0
	case $(sv_state "$(sed -n 's/^unit=//p' -- "$mark")") in
	active | reloading) ;;
	*) exit 0 ;;
	esac

	set -f
	failed=''
	# shellcheck disable=SC2013 # The line is a list of words.
	for dependent in $(sed -n 's/^units=//p' -- "$mark"); do
		# An operator may have masked or deleted the unit since.
		case $(sv_value "$dependent" LoadState) in masked | not-found) continue ;; esac
		sv_launch "$dependent" || failed="$failed $dependent"
	done
	if [ -n "$failed" ]; then
		quorate_fail "cannot start$failed again"
		exit
	fi
	quorate_unmark "$service" dependents
)
