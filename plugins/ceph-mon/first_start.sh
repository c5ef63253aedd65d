# Keeps a new store from electing itself. Until a monitor has been in a quorum, each start removes all monitors from its map that
# mon_initial_members does not name (Monitor::preinit). If only its own name is left, it serves an empty cluster under the same fsid.
#
# ceph.conf is shared with other daemons and hosts, so it stays as it is. A drop-in overrides the setting in CEPH_ARGS instead, from
# before the store exists until the monitor has joined. Ceph reads a list with only a separator as empty.

# ID: overrides mon_initial_members for this monitor's unit.
ceph_override_initial_members() (
	id=$1
	unit=ceph-mon@$id.service
	file=/etc/systemd/system/$unit.d/zz-quorate-join
	# An earlier override would hide the operator's present CEPH_ARGS.
	ceph_end_override "$id" || exit
	properties=$(start_properties 10 "$unit") || exit
	# The file's value is in double quotes, in which systemd needs these four characters escaped.
	arguments=$(start_awk "$properties" 'BEGIN { print variables["CEPH_ARGS"] }' | sed 's/[\\"`$]/\\&/g')

	mkdir -p -- "${file%/*}" && quorate_sync /etc/systemd/system || exit
	quorate_replace "$file.env" 600 "CEPH_ARGS=\"$arguments --mon-initial-members=,\"" || exit
	# Environment= would not do, because the unit's own EnvironmentFile= overrides it.
	systemd_write_drop_in "$file.conf" "# Quorate deletes this file when the monitor has joined. Until then, it could elect itself without it.
[Service]
EnvironmentFile=$file.env" || exit
	quorate_knows "$unit" DropInPaths '*/zz-quorate-join.conf*' || exit

	# A later drop-in may have reset the list of files, or may name another file that sets the variable.
	properties=$(start_properties 10 "$unit") || exit
	case $(start_awk "$properties" 'BEGIN { print variables["CEPH_ARGS"] }') in
	*' --mon-initial-members=,' | --mon-initial-members=,) ;;
	*) quorate_fail "another drop-in of $unit replaces CEPH_ARGS, so Quorate cannot override mon_initial_members" ;;
	esac
)

# ID: deletes that override. A running monitor is not affected.
ceph_end_override() (
	file=/etc/systemd/system/ceph-mon@$1.service.d/zz-quorate-join
	# A unit does not start if its environment file is missing, so the drop-in goes first.
	systemd_remove_drop_in "$file.conf" || exit
	rm -f -- "$file.env" || exit
	rmdir -- "${file%/*}" 2>/dev/null || :
)
