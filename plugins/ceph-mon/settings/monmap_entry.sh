# Edits the monmap's entry of the local monitor ID, which is in the quorum (monmap_entry.ts).

# ID MONITORS LEADERS ELECTION: adds the monitor to disallowed_leaders. LEADERS are the healthy monitors that may lead in the quorum of
# ELECTION, separated by commas. Ceph only checks that the map has such a monitor, even a dead one.
ceph_disallow() (
	id=$1 monitors=$2 leaders=$3 election=$4
	if ceph_socket "$id" mon_status | sed -nE 's/.*"disallowed_leaders[: ]*": *"([^"]*)".*/\1/p' | tr , '\n' | grep -qxF -e "$id"; then
		exit 0
	fi
	remark="$id may lead, although its predecessor was in disallowed_leaders"
	if [ -z "$leaders" ] || [ "$leaders" = "$id" ]; then
		quorate_warn "$remark, because no other healthy monitor may. Once one may, run: ceph mon add disallowed_leader $id"
		exit 0
	fi
	ceph_all_answer "$id" "$monitors" "keeps the monitor $id from leading" "$election" || exit
	ceph_edit_map "$id" "$monitors" add disallowed_leader "$id"
	case $? in
	0) ;;
	# EINVAL: an operator has chosen the classic election strategy since the removal.
	22) quorate_warn "$remark, because Ceph has rejected that entry" ;;
	*) exit 1 ;;
	esac
)

# ID MONITORS WORD…: sends `mon WORD…`, and waits until the monitor is in a quorum with the new map. Ceph answers before the commit.
ceph_edit_map() (
	id=$1 monitors=$2
	shift 2
	before=$(ceph_map_epoch "$id")
	if [ -z "$before" ]; then
		quorate_fail "the monitor here is in no quorum"
		exit
	fi
	ceph_ask "$id" "$monitors" 8 mon "$@" || exit
	for _ in $(seq 300); do
		epoch=$(ceph_map_epoch "$id")
		if [ "${epoch:-0}" -gt "$before" ]; then exit 0; fi
		sleep 0.1
	done
	quorate_fail "the monitors have formed no quorum with the new map"
)

# ID: prints the epoch of the monitor's map, or nothing if the monitor is in no quorum.
# Reads: ceph_own_status (from ceph_in_quorum).
ceph_map_epoch() {
	ceph_in_quorum "$1" || return 0
	printf '%s\n' "$ceph_own_status" | sed -nE '/"monmap":/,$s/^ *"epoch": *([0-9]+).*/\1/p' | head -n 1
}
