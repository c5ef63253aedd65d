# Installs another version of Ceph while the monitor keeps running; see steps.ts.

# SERVICE ID VERSION HOW FROM HOWFROM PROGRAM: begins an upgrade, in which VERSION must serve a copy of the store.
ceph_install() (
	service=$1 id=$2 version=$3 how=$4 from=$5 how_from=$6 program=$7
	quorate_begin_upgrade "$service" Ceph "ceph-mon@$id.service" /etc/ceph/ceph.conf ceph_installed '' \
		"$version" "$how" "$from" "$how_from" ceph_test_release "$service" "$id" "$program"
)

# SERVICE ID PROGRAM: fails unless the installed release serves a copy of the store. Only a proven failure of PROGRAM is recorded.
ceph_test_release() {
	ceph_serves_copy "$2" && return
	[ $? != 1 ] || quorate_mark "$1" failed "program=$3"
	return 1
}

# Prints the installed version, such as 18.2.7.
ceph_installed() {
	ceph-mon --version 2>/dev/null | sed -nE 's/^ceph version ([0-9.]+).*/\1/p'
}

# SERVICE: the monitor runs what is installed. Deletes what its upgrade has left.
ceph_upgraded() {
	quorate_clear_upgrade "$1" Ceph
}

# ID: the installed version serves a copy of the monitor's store, alone in a private network. 1: it cannot; 2: that could not be tried.
# Reads: ceph_free, ceph_need (from ceph_has_room).
ceph_serves_copy() (
	umask 077
	# next is the directory of the copy.
	id=$1 dir=/var/lib/ceph/mon/ceph-$1 next=/var/lib/ceph/mon/ceph-$1.quorate-trial copy_unit=quorate-test-ceph-mon-$1
	ceph_stop_copy "$copy_unit" || exit 2
	trap 'ceph_stop_copy "$copy_unit"; rm -rf -- "$next" "$next".*' EXIT && trap 'exit 143' HUP INT TERM
	ceph_has_room "$dir" "${dir%/*}" 1 || {
		quorate_fail "a copy of the store needs $ceph_need MB in ${dir%/*}, and $ceph_free MB are free: free some space there"
		exit 2
	}
	fsid=$(ceph_socket "$id" mon_status | sed -nE 's/^ *"fsid": *"([^"]*)".*/\1/p') && [ -n "$fsid" ] && ceph_copy_whole &&
		ceph_give_key "$next" || {
		quorate_fail "no copy of the store could be made"
		exit 2
	}
	# The copy gets a monitor map in which it is alone, so it cannot contact the real monitors.
	printf %s "$fsid" | ceph_first_map "$next.map" "$id" '[v2:127.0.0.1:13302]' || exit 2
	why=$( (ceph_program "$id" "$next" --inject-monmap "$next.map") 2>&1) || { ceph_cannot_serve "$why"; exit 1; }
	ceph_start_copy "$copy_unit" "$next" "$id" 13302 300 || exit 2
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

# Copies the store of a running monitor to $next. It tries again if the list of the store's files has changed meanwhile.
# Reads: dir, next (from ceph_serves_copy).
ceph_copy_whole() {
	for try in 1 2 3 4 5 6 7 8; do
		rm -rf -- "$next" && quorate_private_dir "$next" && before=$(ls "$dir/store.db") || return
		ceph_clone "$dir" /proc/self/fd/6 2>/dev/null && [ "$(ls "$dir/store.db")" = "$before" ] && { ceph_give_store; return; }
		sleep 0.2
	done
	return 1
}

# TEXT: fails with the last line of TEXT, the output of the new release.
ceph_cannot_serve() {
	quorate_fail "Ceph $(ceph_installed) cannot serve the monitor's store, and the monitor goes on as it is: $(
		printf '%s\n' "$1" | grep -v '^$' | tail -n 1 | cut -c 1-500
	)"
}
