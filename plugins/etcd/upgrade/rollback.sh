# Puts the previous version of etcd back, after an upgrade has failed or is given up. binaries.sh explains BINARY and the saved
# binaries.
#
# FILE and HOW are given if the upgrade used packages or a command. They are the arguments with which quorate_install installs the
# previous version again, so that the package manager knows which version is installed.

# BINARY: renames the saved binaries back.
# Reads: etcd_paths (from etcd_programs).
etcd_take_back() (
	binary=$1
	etcd_programs "$binary"
	for path in $etcd_paths; do
		[ -e "$path.quorate-former" ] || continue
		etcd_rename_to "./${path##*/}.quorate-former" "$path" || exit
		# If both names are hard links to one file, mv leaves both.
		rm -f -- "$path.quorate-former" || exit
	done
	quorate_sync "${binary%/*}"
)

# UNIT BINARY FILE HOW: restores binaries that are reached through a link, such as /opt/etcd. Only HOW knows what else has to change
# there, so HOW is run in place of a rename. This fails if there is no link, or if BINARY still is another version afterwards.
# Reads: etcd_paths (from etcd_programs).
# shellcheck disable=SC2086 # etcd_paths is a list of words.
etcd_relink() (
	unit=$1 binary=$2 file=$3 how=$4
	etcd_programs "$binary"
	[ -e "$binary.quorate-former" ] || exit
	real_paths=$(readlink -f -- $etcd_paths | xargs)
	[ "$real_paths" != "$(printf '%s\n' $etcd_paths | xargs)" ] || exit

	old_folder=$(readlink -f -- "${binary%/*}/")
	previous_version=$(etcd_version 10 "$binary.quorate-former" | grep -m 1 Version)
	quorate_install "$unit" "$file" "$how"
	etcd_keep_along "$old_folder" "$etcd_paths" || exit
	[ "$(etcd_version 10 "$binary" 2>/dev/null | grep -m 1 Version)" = "$previous_version" ] || exit
	for path in $etcd_paths; do
		rm -f -- "$path.quorate-former"
	done
)

# UNIT BINARY [FILE HOW]: puts the previous version back, without a restart.
etcd_give_back() (
	unit=$1 binary=$2
	shift 2
	if [ $# -eq 2 ] && etcd_relink "$unit" "$binary" "$@"; then exit 0; fi
	etcd_take_back "$binary" || exit
	if [ $# -gt 0 ]; then
		quorate_install "$unit" "$@"
	fi
)

# UNIT BINARY [FILE HOW]: gives up the upgrade of a member that still runs the previous version.
etcd_give_up() (
	binary=$2
	# If the member has restarted since the last check, it runs the new binary, and may need it. So no process may run BINARY.
	if [ -e "$binary.quorate-former" ]; then
		etcd_alone "$binary" || exit
	fi
	etcd_give_back "$@"
)

# UNIT BINARY PROGRAM [FILE HOW]: puts the previous version back, and restarts the member. If the member then starts, PROGRAM is
# recorded as failed. PROGRAM identifies the new version and its source.
etcd_put_back() (
	unit=$1 binary=$2 failed_program=$3
	shift 3
	if [ ! -e "$binary.quorate-former" ]; then
		quorate_fail "there is no former program beside $binary"
		exit
	fi
	needs_reinstallation=''
	if [ $# = 0 ]; then
		etcd_take_back "$binary" || exit
	elif ! etcd_relink "$unit" "$binary" "$@"; then
		# A rename is fast, so the member gets its vote back before the slow installation.
		etcd_take_back "$binary" || exit
		needs_reinstallation=yes
	fi

	# Without this variable, the restart waits for its result. Only if the previous version starts was the new one at fault.
	unset quorate_waited
	quorate_restart "$unit" || exit
	printf '%s\n' "$failed_program" | quorate_replace "$binary.quorate-failed" 644 || exit
	if [ -n "$needs_reinstallation" ]; then
		quorate_install "$unit" "$@"
	fi
)

# UNIT BINARY PROGRAM [FILE HOW]: runs etcd_put_back while the quorum is lost, unless the member has started by now. A young process
# gets 15 s, because after a reboot the member needs some seconds to elect a leader with the others.
# Reads: quorate_state (from quorate_goes_on).
etcd_put_back_unless_up() (
	unit=$1
	while quorate_goes_on "$unit"; do
		pid=$(sv_value "$unit" MainPID)
		age_seconds=$(quorate_age "${pid:-0}" 2>/dev/null) || break
		[ "$age_seconds" -lt 15 ] || break
		sleep 0.5
	done
	case $quorate_state in
	active) ;;
	'') quorate_fail "systemd does not answer whether $unit is up" ;;
	*) etcd_put_back "$@" ;;
	esac
)
