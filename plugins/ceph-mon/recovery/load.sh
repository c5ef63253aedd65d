# Lets a monitor load a copy of the store before a recovery stops anything; see load.ts.
#
# The copy is in the test folder of src/node/shell/damage_tests.sh. This shell reaches that folder as /proc/self/fd/6/data, and the
# confined monitor as /proc/self/cwd.

# ID AUTH [ARCHIVE [beside-osds]]: starts a monitor alone on a copy of its store or of ARCHIVE, and prints the epoch of its OSD map.
# AUTH is cephx or none.
# Reads: ceph_answer (from ceph_answers_client); ceph_source_fsid (from ceph_can_begin); dir (from the caller).
# Reads: quorate_test_dir (from quorate_test_folder).
ceph_load() {
	ceph_load_id=$1 ceph_load_auth=$2 ceph_load_archive=${3-}
	shift 2
	ceph_load_copy=/proc/self/fd/6/data
	quorate_test_folder || return
	ceph_fill_copy "$ceph_load_copy" "$dir" "$ceph_load_archive" || return
	ceph_can_begin "$quorate_test_dir/data/store" "$@" || return
	if [ ! -s "$ceph_load_copy/store/keyring" ]; then ceph_load_auth=none; fi
	printf %s "$ceph_source_fsid" | ceph_first_map "$quorate_test_dir/data/map" "$ceph_load_id" '[v2:127.0.0.1:3300]' || return
	ceph_user
	quorate_give "$ceph_load_copy" || return
	cd -- "$ceph_load_copy" || return

	# From here on, the arguments are the monitor's command line. It runs twice: first to install the new map, and then to serve.
	set -- "$(command -v ceph-mon)" -c /dev/null -i "$ceph_load_id" --chdir '' --mon-data /proc/self/cwd/store --log-file '' \
		--mon-cluster-log-file /dev/null --crash-dir '' --admin-socket /proc/self/cwd/asok \
		--auth-cluster-required "$ceph_load_auth" --auth-service-required "$ceph_load_auth"
	if ! ceph_load_error=$(ceph_as_user "$@" --inject-monmap /proc/self/cwd/map 2>&1); then
		quorate_fail "a copy of the store takes no other map: $ceph_load_error"
		return
	fi
	quorate_test_run ceph_answers_client . 'FAILED |Corruption' "$@" -f --public-addrv '[v2:127.0.0.1:3300]' || return
	ceph_report_osd_map "$ceph_answer" "$ceph_source_fsid" "$ceph_load_archive"
}

# ANSWER FSID ARCHIVE: prints the epoch of the OSD map in the monitor's ANSWER. If the store comes from an ARCHIVE, this fails if an
# OSD on this host has a newer map. The description of an older snapshot has no epoch, so nothing has compared it yet.
ceph_report_osd_map() (
	answer=$1 fsid=$2 archive=$3
	epoch=$(printf '%s\n' "$answer" | sed -nE 's/.*"epoch": *([0-9]+).*/\1/p')
	if [ -z "$epoch" ]; then
		quorate_fail "a monitor has loaded a copy of the store, but answers neither to its own key nor to" \
			"/etc/ceph/ceph.client.admin.keyring: $(printf '%s\n' "$answer" | tail -n 1)"
		exit
	fi
	if [ -n "$archive" ]; then
		# Each line of ceph_local_osds is `OSD FSID EPOCH`.
		newer_osd=$(ceph_local_osds all | awk -v fsid="$fsid" -v epoch="$epoch" '$2 == fsid && $3 > epoch { print "osd." $1 " has map " $3; exit }')
		if [ -n "$newer_osd" ]; then
			quorate_fail "the snapshot ends at OSD map $epoch, but $newer_osd. Follow \"Recovery using OSDs\" in Ceph's documentation"
			exit
		fi
	fi
	echo "a monitor serves the copy with OSD map $epoch"
)

# COPY DIR ARCHIVE: fills COPY/store from ARCHIVE, or from the data directory DIR if ARCHIVE is empty.
ceph_fill_copy() (
	copy=$1 dir=$2 archive=$3
	if [ -n "$archive" ]; then
		quorate_runner_room_to_unpack "$copy" "$archive" || exit
		error=$({ tar -C "$copy" -xzf "$archive" store && quorate_reclaim "$copy/store"; } 2>&1) ||
			quorate_fail "$archive cannot be unpacked: $error"
		exit
	fi

	# The tables are hard links, and need no room. RocksDB's log is copied, and then becomes a further table.
	quorate_runner_room "$copy" $((2 * $(quorate_used_kib "$dir"/store.db/*.log "$dir"/store.db/MANIFEST-*))) || exit
	# The clone of a running monitor's store is consistent if the store has the same files before and after.
	for _ in 1 2 3 4 5 6 7 8; do
		rm -rf -- "$copy/store" || exit
		files_before=$(ls "$dir/store.db") || exit
		if error=$(ceph_clone "$dir" "$copy/store" 2>&1) && [ "$(ls "$dir/store.db")" = "$files_before" ]; then exit 0; fi
	done
	quorate_fail "the store cannot be copied: ${error:-it keeps changing}"
)

# Succeeds once the monitor on the copy is the leader, and sets ceph_answer to its answer to a client, or to the client's error.
# It tries the monitor's own key first. After a rotation that key is outdated, and the administrator's key is tried.
# Reads: ceph_load_auth, ceph_load_copy (from ceph_load); dir (from the caller).
ceph_answers_client() {
	ceph_socket "$ceph_load_copy/asok" mon_status | grep -q '"state": *"leader"' || return
	if ceph_answer=$(quorate_runner_inside ceph_ask_copy mon. /proc/self/cwd/store/keyring "$ceph_load_auth" 2>&1); then return 0; fi

	ceph_admin_keyring=/etc/ceph/ceph.client.admin.keyring
	if [ -e "$ceph_admin_keyring" ] &&
		ceph_answer=$(quorate_runner_inside ceph_ask_copy client.admin "$ceph_admin_keyring" "$ceph_load_auth" 2>&1); then
		quorate_warn "the monitor rejects its key. At the step wait-quorum, run: key=\$(ceph auth get mon.) && echo \"\$key\" >$dir/keyring"
	fi
}

# USER KEYRING AUTH: asks the monitor on the copy for its OSD map. It replaces this shell.
# Reads: quorate_become (from quorate_set_user); quorate_lent (from quorate_lend).
ceph_ask_copy() {
	ceph_client_name=$1 ceph_client_keyring=$2 ceph_client_auth=$3
	quorate_lend 5 "$ceph_client_keyring" || return
	# shellcheck disable=SC2086 # quorate_become is a list of words.
	quorate_exec_timeout -k 1 90 $quorate_become ceph -c /dev/null --name "$ceph_client_name" --keyring "$quorate_lent" \
		--auth-client-required "$ceph_client_auth" -m v2:127.0.0.1:3300 osd stat -f json
}
