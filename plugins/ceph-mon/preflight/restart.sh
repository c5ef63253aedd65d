# The restart preflight (S12): tests that a running monitor could start again, after quorate_can_return.

# ID: tests that the monitor's binary runs, Ceph can read its settings,
# the disk has the free space that those ask for, and its store and key are usable.
# Reads: dir, node, unit (from the caller).
ceph_can_return() (
	said=$(timeout 20 ceph-mon --version 2>&1) || { quorate_stays "ceph-mon does not run: ${said##*: }" "install Ceph again"; exit; }
	# An empty file, as a crash during an installation leaves one, runs as a script and succeeds. systemd does not start it.
	case $said in *'ceph version'*) ;; *) quorate_stays "$(command -v ceph-mon) reports no version" "install Ceph again"; exit ;; esac
	# 124 and 137 are the exit codes after a timeout.
	said=$(ceph_settings "$1" "$unit" 2>&1) || case $? in
	124 | 137) quorate_warn "the settings of the monitor on $node were not tested: ceph-conf took too long" && said='' ;;
	*) quorate_stays "Ceph cannot read its settings: $(printf '%s\n' "$said" | tail -n 1)" "correct ceph.conf"; exit ;;
	esac
	# A monitor exits at its start unless more than this percentage of the disk is free. stat prints the formula for the free
	# share.
	least=$(printf '%s\n' "$said" | sed -n 's/^mon_data_avail_crit = //p')
	free=$(($(stat -f -c '100 * %a / %b' -- "$dir/")))
	[ "$free" -gt "${least:-0}" ] ||
		{ quorate_stays "only $free % of the disk with $dir are free (mon_data_avail_crit is $least)" "free some space, or lower that setting in ceph.conf"; exit; }
	[ -e "$dir/store.db/CURRENT" ] || { quorate_stays "its store is no longer in $dir" "mount the disk, or run quorate rebuild for $node"; exit; }
	# The pattern matches CURRENT and MANIFEST-*, which RocksDB opens first.
	quorate_may_use "$dir" 'store.db/[CM]*' || exit
	case $said in *'auth_cluster_required = cephx'*) [ -s "$dir/keyring" ] || quorate_stays "$dir/keyring is missing" "copy it from another monitor" ;; esac
)
