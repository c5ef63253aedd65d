# Records the units that stop together with a service's unit, and starts them again (S29).

# UNIT…: the released name of sv_dependents.
quorate_dependents() {
	sv_dependents "$@"
}

# SERVICE UNIT: records the units that a stop of UNIT is about to stop. Call it before each stop of a member.
quorate_note_dependents() (
	units=$(sv_dependents "$2") || exit 0
	[ -n "$units" ] || exit 0
	earlier=$(sed -n 's/^units=//p' -- "/var/lib/quorate/$1/dependents" 2>/dev/null)
	set -f
	for one in $units; do
		case " $earlier " in *" $one "*) ;; *) earlier=${earlier:+$earlier }$one ;; esac
	done
	quorate_mark "$1" dependents "unit=$2" "units=$earlier"
)

# SERVICE: starts the recorded units again, once the service's unit is active. A unit that cannot be started is reported.
quorate_start_dependents() (
	mark=/var/lib/quorate/$1/dependents
	[ -e "$mark" ] || exit 0
	case $(sv_state "$(sed -n 's/^unit=//p' -- "$mark")") in active | reloading) ;; *) exit 0 ;; esac
	set -f
	failed=''
	# shellcheck disable=SC2013
	for one in $(sed -n 's/^units=//p' -- "$mark"); do
		case $(sv_value "$one" LoadState) in masked | not-found) continue ;; esac
		sv_launch "$one" || failed="$failed $one"
	done
	[ -z "$failed" ] || { quorate_fail "cannot start$failed again"; exit; }
	quorate_unmark "$1" dependents
)
