# Installs another version of Ceph while the monitor keeps running; see steps.ts. A new release converts the store at its first
# start, and cannot be rolled back after that. So it first has to serve a copy of the store.

# SERVICE ID VERSION HOW FROM HOWFROM PROGRAM: installs VERSION, and tests it. If that fails, it installs FROM again.
# src/supervisors/systemd/upgrade.sh explains HOW and HOWFROM. PROGRAM identifies the new version and its packages.
ceph_install() (
	service=$1 id=$2 version=$3 how=$4 from=$5 how_from=$6 program=$7
	quorate_begin_upgrade "$service" Ceph "ceph-mon@$id.service" /etc/ceph/ceph.conf ceph_installed '' \
		"$version" "$how" "$from" "$how_from" ceph_test_release "$service" "$id" "$program"
)

# SERVICE ID VERSION HOW: installs VERSION on a node whose monitor does not run.
ceph_install_for_join() (
	service=$1 id=$2 version=$3 how=$4
	quorate_ensure_version Ceph "ceph-mon@$id.service" /etc/ceph/ceph.conf ceph_installed '' "$version" "$how" || exit
	ceph_upgraded "$service"
)

# SERVICE ID PROGRAM: fails unless the installed release serves a copy of the store. If the release is proven to fail, PROGRAM is
# recorded in the mark `failed`, so that it is not tried again.
ceph_test_release() (
	service=$1 id=$2 program=$3
	ceph_serves_copy "$id"
	case $? in
	0) exit 0 ;;
	1) quorate_mark "$service" failed "program=$program" ;;
	esac
	exit 1
)

# Prints the installed version, such as 18.2.7.
ceph_installed() {
	ceph-mon --version 2>/dev/null | sed -nE 's/^ceph version ([0-9.]+).*/\1/p'
}

# SERVICE: finishes an upgrade, once the monitor runs the installed version. It deletes the upgrade's mark and packages.
ceph_upgraded() {
	quorate_clear_upgrade "$1" Ceph
}

# ID: starts the installed version on a clone of the monitor's store, alone in a private network, and waits until it is the leader.
# Exit status 1 means that the version cannot serve the store. 2 means that the test could not run.
# Reads: ceph_free, ceph_need (from ceph_has_room).
ceph_serves_copy() (
	id=$1
	dir=/var/lib/ceph/mon/ceph-$id clone=/var/lib/ceph/mon/ceph-$id.quorate-trial copy_unit=quorate-test-ceph-mon-$id
	umask 077
	ceph_stop_copy "$copy_unit" || exit 2
	trap 'ceph_stop_copy "$copy_unit"; rm -rf -- "$clone" "$clone".*' EXIT
	trap 'exit 143' HUP INT PIPE TERM

	if ! ceph_has_room "$dir" "${dir%/*}" 1; then
		quorate_fail "a copy of the store needs $ceph_need MB in ${dir%/*}, and $ceph_free MB are free: free some space there"
		exit 2
	fi
	fsid=$(ceph_socket "$id" mon_status | sed -nE 's/^ *"fsid": *"([^"]*)".*/\1/p') || fsid=''
	if [ -z "$fsid" ] || ! ceph_copy_whole "$dir" "$clone" || ! ceph_give_key "$clone"; then
		quorate_fail "no copy of the store could be made"
		exit 2
	fi

	# The clone gets a monitor map in which it is alone, so that it elects itself.
	printf %s "$fsid" | ceph_first_map "$clone.map" "$id" '[v2:127.0.0.1:13302]' || exit 2
	if ! output=$( (ceph_program "$id" "$clone" --inject-monmap "$clone.map") 2>&1); then
		ceph_cannot_serve "$output"
		exit 1
	fi
	ceph_start_copy "$copy_unit" "$clone" "$id" 13302 300 || exit 2
	quorate_runner_wait ceph_copy_leads
	case $? in
	0) ;;
	1) ceph_cannot_serve "$(quorate_runner_last_lines 1)" ;;
	*) exit 2 ;;
	esac
)

# Succeeds if the monitor on the copy has elected itself.
ceph_copy_leads() {
	ceph_copy_status | grep -q '"state": *"leader"'
}

# DIR CLONE: clones the data directory of a running monitor, and leaves the clone open as descriptor 6. The clone is consistent only
# if the store has the same files before and after, so this tries up to eight times.
ceph_copy_whole() {
	ceph_whole_dir=$1 ceph_whole_clone=$2
	for _ in 1 2 3 4 5 6 7 8; do
		rm -rf -- "$ceph_whole_clone" || return
		quorate_private_dir "$ceph_whole_clone" || return
		ceph_whole_files=$(ls "$ceph_whole_dir/store.db") || return
		if ceph_clone "$ceph_whole_dir" /proc/self/fd/6 2>/dev/null && [ "$(ls "$ceph_whole_dir/store.db")" = "$ceph_whole_files" ]; then
			ceph_give_store
			return
		fi
		sleep 0.2
	done
	return 1
}

# OUTPUT: fails with the last line of the new release's output.
ceph_cannot_serve() (
	version=$(ceph_installed)
	last_line=$(printf '%s\n' "$1" | grep -v '^$' | tail -n 1 | cut -c 1-500)
	quorate_fail "Ceph $version cannot serve the monitor's store, and the monitor goes on as it is: $last_line"
)
