# Keeps an installer from starting the service on a node that has not joined yet. src/node/shell/data.sh explains IDFN.
#
# An installer's `format` command may leave a blank directory: one that has a member's ids, but no log. IDFN then prints
# `CLUSTER MEMBER blank`.

# UNIT SERVICE PROCESS DIR IDFN: fences a node that has no data, whether or not its unit exists yet.
# An ordinary fence makes a start fail, which would abort the installer. This one uses a condition, so systemd skips the start and
# reports success. quorate_fence replaces it.
# Reads: quorate_name (from quorate_name).
quorate_hold() (
	unit=$1 service=$2 process=$3 dir=$4 id_function=$5
	systemd_require_own "$unit" || exit
	quorate_stopped "$unit" "$process" "$dir" || exit

	ids=$("$id_function" "$dir")
	status=$?
	# Continue only if there is no data (status 1), or if the directory is blank.
	case "$status $ids" in
	'1 '* | '0 '*' blank') ;;
	*)
		quorate_fail "$dir holds data, so the provision command must not run here"
		exit
		;;
	esac

	quorate_name "$unit"
	drop_in="# Quorate skips each start of this unit while it provisions the node. It deletes this file when the node joins.
[Unit]
ConditionPathExists=!/"
	quorate_mark "$service" fenced "unit=$quorate_name" provisioning=yes &&
		systemd_write_drop_in "/etc/systemd/system/$quorate_name.d/quorate-fence.conf" "$drop_in" &&
		systemd_reload
)

# UNIT SERVICE PROCESS DIR IDFN: sets the directory aside if it is blank, and otherwise does nothing.
quorate_set_blank_aside() (
	unit=$1 process=$3 dir=$4 id_function=$5
	ids=$("$id_function" "$dir" 2>/dev/null) || exit 0
	[ "${ids##* }" = blank ] || exit 0
	member=${ids#* }
	member=${member%% *}
	quorate_set_aside "$dir" "$member" "$id_function" "$unit" "$process"
)
