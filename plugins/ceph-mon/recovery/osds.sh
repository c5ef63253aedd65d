# Reads the OSD maps of a monitor's store and of the OSDs; see osds.ts and osd_maps.ts.

# Prints how many OSDs the newest OSD map of the copied store lists, whether they are up or down.
# Reads: ceph_work (from ceph_work).
ceph_osd_count() (
	epoch=$(ceph_number osdmap last_committed) && ceph_key osdmap "full_$epoch" &&
		map=$(osdmaptool --print "$ceph_work/value" 2>/dev/null) || exit
	printf '%s\n' "$map" | grep -c '^osd[.][0-9]' || :
)

# DIR: fails unless the OSD map of this store lists no OSD. It covers snapshots whose text has no count.
ceph_without_osds() (
	count=$(ceph_copy "$1" && ceph_osd_count) || count=''
	case $count in
	0) exit 0 ;;
	'') found="osdmaptool cannot read the snapshot's OSD map, so the cluster may have OSDs" ;;
	*) found="the snapshot's OSD map lists OSDs" ;;
	esac
	quorate_fail "$found, whose maps may be newer than the snapshot. No store was replaced. Follow \"Recovery using OSDs\" in Ceph's" \
		"documentation. Only if no OSD has a newer map, set \`restoreBesideOsds: true\` under \`options:\` for that one restore"
)

# Prints the epoch of the OSD map that the copied store has accepted but not seen committed, if there is one.
# Reads: ceph_work (from ceph_work).
ceph_accepted_osd_epoch() (
	last=$(ceph_number paxos last_committed) && ceph_key paxos $((last + 1)) || exit 0
	# The value is a transaction, in which each string follows its length. perl finds its write of `osdmap last_committed`.
	perl -0777 -ne 'print unpack("V", $1) if /osdmap\x0e\0\0\0last_committed\x08\0\0\0(.{4})/s' "$ceph_work/value"
)

# DIR: prints the lines `fsid`, `epoch`, `accepted` and `osds` about the newest OSD map of a store.
# Reads: ceph_work (from ceph_work).
ceph_stored_osds() (
	ceph_copy "$1" && epoch=$(ceph_number osdmap last_committed) && ceph_key monitor cluster_uuid || exit
	printf 'fsid %s\nepoch %s\n' "$(cat "$ceph_work/value")" "$epoch"
	printf 'accepted %s\n' "$(ceph_accepted_osd_epoch)"
	ceph_key osdmap "full_$epoch" && map=$(osdmaptool --print "$ceph_work/value" 2>/dev/null) || exit 0
	printf 'osds %s\n' "$(printf '%s\n' "$map" | sed -nE '/destroyed/d;s/^osd\.([0-9]+) .*/\1/p' | paste -sd ' ' -)"
)

# all|running: prints `ID FSID EPOCH DIR` for each OSD of this host, with its newest OSD map, or only `ID` if that cannot be read.
ceph_local_osds() (
	# shellcheck disable=SC3045 # A check limits the size of files, and a store may be in a file.
	ulimit -S -f "$(ulimit -H -f)"
	deadline=$(($(date +%s) + 100))
	for data in /var/lib/ceph/osd/*-[0-9]* /var/lib/ceph/*/osd.[0-9]*; do
		id=${data##*[-.]}
		case $id in '' | *[!0-9]*) continue ;; esac
		# cephadm keeps an OSD in /var/lib/ceph/FSID/osd.ID, and packages in /var/lib/ceph/osd/CLUSTER-ID. Their sockets differ too.
		cluster=${data%/*} socket=/run/ceph/${cluster##*/}/ceph-osd.$id.asok
		[ "$cluster" != /var/lib/ceph/osd ] || cluster=${data##*/} socket=/run/ceph/${cluster%-*}-osd.$id.asok
		# A running OSD is asked. With `all`, the disk of a stopped one is read, until the deadline.
		found=$(ceph_socket "$socket" status 2>/dev/null | ceph_osd_position) ||
			found=$([ "$1" = all ] && [ "$(date +%s)" -lt "$deadline" ] && ceph_osd_superblock "$data" 2>/dev/null | ceph_osd_position)
		printf '%s\n' "$id${found:+ $found $data}"
	done
)

# DIR: prints the superblock of a stopped OSD. The tool opens the store as a start would, and an OSD cannot start meanwhile. The tool of
# the host may be of another release than a container of cephadm.
ceph_osd_superblock() {
	case $1 in /var/lib/ceph/osd/ceph-*) ;; *) return 1 ;; esac
	case $(sv_state "ceph-osd@${1##*-}.service") in inactive | failed) ;; *) return 1 ;; esac
	ceph_as_user timeout -k 5 60 ceph-objectstore-tool --no-mon-config --data-path "$1" --op dump-super </dev/null
}

# Prints `FSID EPOCH` from an OSD's status or superblock. Later releases have ranges of maps, as `[FIRST~COUNT]`.
ceph_osd_position() {
	perl -0777 -e '
		$_ = <STDIN>;
		my ($fsid) = /"cluster_fsid": *"([0-9a-f-]+)"/;
		my $epoch = /"newest_map": *"?(\d+)/ ? $1 : /"maps": *"[^"]*?(\d+)~(\d+)\]"/ ? $1 + $2 - 1 : undef;
		exit 1 unless $fsid && defined $epoch && $fsid =~ /[1-9a-f]/;
		print "$fsid $epoch"'
}
