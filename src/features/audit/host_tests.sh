# The functions of the audit on a node; see host_tests.ts. They change nothing.

# UNIT: asks what systemd does with it after an exit, and at boot.
audit_unit() {
	ask unit 5 systemctl show -p Restart -p UnitFileState -p WantedBy -p RequiredBy -p ExecStartPre -- "$1"
	ask boot 0 systemd_at_boot "$1"
}

# DIR…: for each one that is in memory, or on a mount that systemd would not make at boot, prints `memory` or `manual` and the mount point.
audit_mounts() {
	for audit_dir; do
		audit_mount=$(timeout 3 findmnt -n -o FSTYPE,TARGET -T "$audit_dir/" | tail -n 1)
		audit_point=/${audit_mount#*/}
		case $audit_mount in
		'') return 1 ;;
		'tmpfs '* | 'ramfs '*) printf '%s\n' "memory $audit_point" ;;
		# ZFS mounts its datasets without fstab.
		'zfs '*) ;;
		*)
			[ "$audit_point" = / ] ||
				[ -n "$(timeout 5 systemctl show -p FragmentPath --value -- "$(systemd-escape -p --suffix=mount "$audit_point")")" ] ||
				printf '%s\n' "manual $audit_point"
			;;
		esac
	done
}

# UNIT: runs `host_unprotected`. The audit sees one service at a time, so it knows the units of the others by their start guards.
audit_unprotected() {
	for audit_guard in /etc/systemd/system/*.d/zz-quorate-guard.conf; do
		audit_guard=${audit_guard%.d/*} && set -- "$@" "${audit_guard##*/}"
	done
	host_unprotected "$@"
}
