# Keeps an installer from starting the service on a node that has not joined yet.

# UNIT SERVICE PROCESS DIR IDFN: fences a node without data, whether or not its unit exists yet. This fence is a condition and no
# assertion, so the start in an installer or in a package's script succeeds, and starts nothing. quorate_fence replaces it.
# Reads: quorate_name (from quorate_name).
quorate_hold() (
	systemd_require_own "$1" && quorate_stopped "$1" "$3" "$4" || exit
	# IDFN prints the ids of the data in DIR. Continue only if there is no data (exit 1), or if it has ids but no log ("blank").
	ids=$("$5" "$4")
	case $?/$ids in
	1/* | 0/*\ blank) ;;
	*) quorate_fail "$4 holds data, so the provision command must not run here"; exit ;;
	esac
	quorate_name "$1"
	quorate_mark "$2" fenced "unit=$quorate_name" provisioning=yes &&
		systemd_write_drop_in "/etc/systemd/system/$quorate_name.d/quorate-fence.conf" "# Quorate skips each start of this unit while it provisions the node. It deletes this file when the node joins.
[Unit]
ConditionPathExists=!/" && systemd_reload
)

# UNIT SERVICE PROCESS DIR IDFN: sets aside a directory that has ids and no log, as an installer's `format` leaves it.
quorate_set_blank_aside() (
	ids=$("$5" "$4" 2>/dev/null) && [ "${ids##* }" = blank ] || exit 0
	# The output is "CLUSTER MEMBER blank". Pass on its second word.
	ids=${ids#* }
	quorate_set_aside "$4" "${ids%% *}" "$5" "$1" "$3"
)
