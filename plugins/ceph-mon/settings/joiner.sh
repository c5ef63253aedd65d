# The drop-in with the options that a joining monitor needs to be like the others (joiner.ts). It stays after the join.
#
# It sets CEPH_ARGS with Environment=, so the same variable in the unit's environment file replaces it, and is never hidden.

# ID FLAG…: writes the drop-in, and fails unless the unit then has these flags. Without a flag, it deletes the drop-in.
ceph_set_flags() (
	id=$1
	shift
	unit=ceph-mon@$id.service
	file=/etc/systemd/system/$unit.d/zz-quorate-settings.conf
	# The override of an interrupted join has a copy of the former flags. It is written again before the store is created.
	ceph_end_override "$id" || exit
	if [ $# = 0 ]; then
		systemd_remove_drop_in "$file"
		exit
	fi
	systemd_write_drop_in "$file" "# The other monitors ran with these settings when this one joined. Once ceph.conf or the config database has them, delete this file.
[Service]
Environment=\"CEPH_ARGS=$*\"" || exit
	systemd_reload || exit
	properties=$(start_properties 10 "$unit") || exit
	if [ "$(start_awk "$properties" 'BEGIN { print variables["CEPH_ARGS"] }')" != "$*" ]; then
		quorate_fail "$unit has another CEPH_ARGS, so Quorate cannot give it $*; set these options in ceph.conf"
	fi
)
