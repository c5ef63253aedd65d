# Whether systemd starts a unit at boot. An enabled unit may be wanted only by a disabled target.

# UNIT: succeeds if the boot pulls it in, directly or through other units. Otherwise prints the nearest disabled unit that would
# pull it in, if there is one, and exits with 1. Exits with 2 if systemd does not answer.
# `systemctl list-dependencies --reverse` cannot tell: it also follows PartOf=, which starts nothing.
systemd_at_boot() (
	seen=" $1 " first=$1 disabled=''
	# A breadth-first search through the units that pull this one in. The argument list is the queue.
	while [ $# -gt 0 ]; do
		# systemd learns of a new link only at its next reload.
		parents=''
		for link in /etc/systemd/system/*.wants/"$1" /etc/systemd/system/*.requires/"$1"; do
			[ -e "$link" ] || continue
			# The parent is in the name of the directory: "a.target.wants/UNIT" gives "a.target".
			link=${link%.*/*} && parents="$parents ${link##*/}"
		done
		shown=$(timeout 3 systemctl show -p UnitFileState,WantedBy,RequiredBy,BoundBy,UpheldBy -- "$1") || exit 2
		case $shown in
		*UnitFileState=masked*) shift && continue ;;
		*UnitFileState=disabled*) [ "$1" = "$first" ] || disabled=${disabled:-$1} ;;
		esac
		shift
		for parent in $parents $(printf '%s\n' "$shown" | sed -n 's/^[A-Za-z]*By=//p'); do
			case $parent in multi-user.target | default.target) exit 0 ;; esac
			case $seen in *" $parent "*) ;; *) seen="$seen$parent " && set -- "$@" "$parent" ;; esac
		done
	done
	default=$(timeout 3 systemctl get-default) || exit 2
	case $seen in *" $default "*) exit 0 ;; esac
	printf %s "$disabled"
	exit 1
)
