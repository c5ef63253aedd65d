# Installs another version of Ceph while the monitor keeps running; see steps.ts.
#
# The mark `former` exists until the upgrade is complete. Its line version= is the previous version.

# SERVICE ID VERSION HOW FROM HOWFROM PROGRAM: installs VERSION by HOW, and lets it serve a copy of the store. If it cannot, HOWFROM
# installs the present version FROM again, and PROGRAM is remembered. Nothing of this restarts the monitor.
ceph_install() (
	service=$1 id=$2 version=$3 from=$5 unit=ceph-mon@$2.service code=0
	quorate_installed "$unit" || exit
	pid=$(sv_value "$unit" MainPID) && quorate_mark "$service" former "version=$from" || exit
	[ "$(ceph_installed)" = "$version" ] || {
		why=$(quorate_install "$unit" /etc/ceph/ceph.conf "$4" 2>&1)
		code=$?
	}
	ceph_is_same || exit
	is=$(ceph_installed)
	if [ "$code" = 0 ] && [ "$is" = "$version" ]; then
		why=$(ceph_serves_copy "$id" 2>&1)
		case $? in
		0) exit ;;
		1) quorate_mark "$service" failed "program=$7" ;;
		esac
	elif [ "$code" = 0 ]; then
		why="Ceph ${is:-unknown} is installed, not $version, after its installation"
	fi
	# A monitor that has crashed meanwhile was started with the new version, and its store is converted.
	ceph_is_same && quorate_install "$unit" /etc/ceph/ceph.conf "$6" && [ "$(ceph_installed)" = "$from" ] && ceph_upgraded "$service"
	quorate_fail "$why"
)

ceph_installed() {
	ceph-mon --version 2>/dev/null | sed -nE 's/^ceph version ([0-9.]+).*/\1/p'
}

# The process is still the one that ran before the installation; shares the variables of ceph_install.
ceph_is_same() {
	[ "$(sv_value "$unit" MainPID)" = "$pid" ] ||
		quorate_fail "$unit ended or was restarted during the installation of Ceph $version, which only Quorate may do: correct the" \
			"packages' scripts, or the command"
}

# SERVICE: the monitor runs what is installed. Deletes what its upgrade has left.
ceph_upgraded() {
	quorate_unmark "$1" former && rm -rf -- "/var/lib/quorate/$1"/ceph-[0-9]*
}

# ID: the installed version serves a copy of the monitor's store, alone and on localhost. 1: it cannot; 2: that could not be tried.
ceph_serves_copy() (
	umask 077
	id=$1 dir=/var/lib/ceph/mon/ceph-$1 next=/var/lib/ceph/mon/ceph-$1.quorate-trial own='' ceph_guard=''
	ceph_end "$next" || exit 2
	trap 'kill -9 $ceph_guard $own 2>/dev/null; rm -rf -- "$next" "$next".*' EXIT && trap 'exit 143' HUP INT TERM
	ceph_has_room "$dir" "${dir%/*}" 1 || {
		quorate_fail "a copy of the store needs $ceph_need MB in ${dir%/*}, and $ceph_free MB are free: free some space there"
		exit 2
	}
	fsid=$(ceph_socket "$id" mon_status | sed -nE 's/^ *"fsid": *"([^"]*)".*/\1/p') && [ -n "$fsid" ] && ceph_copy_whole &&
		ceph_give_key "$next" || {
		quorate_fail "no copy of the store could be made"
		exit 2
	}
	printf %s "$fsid" | ceph_first_map "$next.map" "$id" '[v2:127.0.0.1:13302]' || exit 2
	why=$( (ceph_program "$id" "$next" --inject-monmap "$next.map") 2>&1) || { ceph_cannot_serve "$why"; exit 1; }
	ceph_says_to=$next.said
	ceph_program "$id" "$next" -f --public-addrv '[v2:127.0.0.1:13302]' --admin-socket "$next.asok" >/dev/null 2>&1 &
	own=$! tries=0
	ceph_guard "$own"
	until ceph_socket "$next.asok" mon_status 2>/dev/null | grep -q '"state": *"leader"'; do
		kill -0 "$own" 2>/dev/null || { ceph_cannot_serve "$(ceph_as_user cat "$next.said")"; exit 1; }
		tries=$((tries + 1))
		[ "$tries" -le 600 ] || { quorate_fail "Ceph $(ceph_installed) does not serve a copy of the store in time"; exit 2; }
		sleep 0.5
	done
)

# A copy of the store of a running monitor is whole if that has the same files before and after it.
ceph_copy_whole() {
	for try in 1 2 3 4 5 6 7 8; do
		rm -rf -- "$next" && quorate_private_dir "$next" && before=$(ls "$dir/store.db") || return
		ceph_clone "$dir" /proc/self/fd/6 2>/dev/null && [ "$(ls "$dir/store.db")" = "$before" ] && { ceph_give_store; return; }
		sleep 0.2
	done
	return 1
}

# TEXT: what the program has said.
ceph_cannot_serve() {
	quorate_fail "Ceph $(ceph_installed) cannot serve the monitor's store, and the monitor goes on as it is: $(
		printf '%s\n' "$1" | grep -v '^$' | tail -n 1 | cut -c 1-500
	)"
}
