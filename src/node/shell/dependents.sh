# shellcheck shell=sh
# Units that systemd stops together with a service's unit: Requires=, BindsTo= and PartOf= (S29).

# UNIT…: prints the active units that depend on these, directly or through others, one a line.
quorate_dependents() (
	set -f
	visited=" $* " next=$* depth=0
	while [ -n "$next" ]; do
		# shellcheck disable=SC2086
		shown=$(timeout 5 systemctl show -p Id -p ActiveState -p RequiredBy -p BoundBy -p ConsistsOf -- $next) || exit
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

# SERVICE UNIT: records the units that a stop of UNIT is about to stop. Call it before each `systemctl stop` of a member.
quorate_note_dependents() (
	units=$(quorate_dependents "$2") || exit 0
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
	timeout 10 systemctl is-active -q -- "$(sed -n 's/^unit=//p' -- "$mark")" || exit 0
	set -f
	failed=''
	# shellcheck disable=SC2013
	for one in $(sed -n 's/^units=//p' -- "$mark"); do
		case $(timeout 10 systemctl show -p LoadState --value -- "$one") in masked | not-found) continue ;; esac
		timeout 10 systemctl start --no-block -- "$one" || failed="$failed $one"
	done
	[ -z "$failed" ] || { quorate_fail "cannot start$failed again"; exit; }
	quorate_unmark "$1" dependents
)
