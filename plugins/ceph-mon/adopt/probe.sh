# Discovers the Ceph monitors on a host for `quorate init --from`, and changes nothing; see adopt.ts.

# PID: prints its command without secrets, one word a line, and whether Rook runs it.
ceph_started_with() {
	quorate_process_words "$1" | quorate_mask_secrets literal=1
	! quorate_process_variables "$1" | grep -q '^ROOK_' || echo rook
}

# Prints the usual unit of the monitor whose arguments are on standard input.
ceph_unit_for() {
	# Joins a flag with its value on the next line. `--id=a` and `--name=mon.a` both give ceph-mon@a.service.
	sed -nE '/^(-i|--id|-n|--name)$/{N;s/\n/=/;};s/^((-i|--id)=|(-n|--name)=mon\.)(.+)/ceph-mon@\4.service/p' | tail -n 1
}

# Succeeds if cephadm's own files are beside the data of a monitor.
ceph_by_cephadm() {
	for file in /var/lib/ceph/*/mon.*/unit.run; do [ -e "$file" ] && return; done
}

# Prints the programs that a repair or a recovery needs, and that this host lacks.
ceph_lacks() {
	for program in ceph-kvstore-tool monmaptool ceph-conf ceph-authtool tar gzip; do command -v "$program" >/dev/null || echo "$program"; done
}

# ID: prints the data directory of the running monitor, however it is set, if that is not the usual one or a link to it.
ceph_data_elsewhere() {
	ceph_data=$(ceph_socket "$1" =mon_data | sed -nE 's/.*"mon_data": *"(.*)".*/\1/p')
	[ "$ceph_data" -ef "/var/lib/ceph/mon/ceph-$1" ] || printf '%s\n' "$ceph_data"
}

# ID: logs in with the key in this monitor's data directory, as a repair of another monitor will. Any monitor of the map may answer.
ceph_logs_in() {
	ceph_ask "$1" "$(sed -nE 's/.*"addr": *"(.*:[0-9]+)",?$/\1/p' status.out | sort -u | tr '\n' ,)" 6 fsid
}

# ID NAME: prints the data directory of a stopped monitor, from its flags or from ceph.conf, if that is not the usual one.
# A second line says if it is missing.
ceph_stopped_elsewhere() {
	ceph_data=$(quorate_process_words "$1" | sed -nE '/^--mon[-_]data$/{n;p};s/^--mon[-_]data=//p')
	[ -n "$ceph_data" ] || ceph_data=$(timeout 3 ceph-conf --name "mon.$2" --lookup mon_data) || return 0
	[ "$ceph_data" = "/var/lib/ceph/mon/ceph-$2" ] || [ "$ceph_data" -ef "/var/lib/ceph/mon/ceph-$2" ] || {
		printf '%s\n' "$ceph_data"
		[ -e "$ceph_data" ] || echo missing
	}
}

# Debian also has ceph-mon.service, for the monitor that has the host's name. It is no second candidate beside an instance that would
# run the same command, unless it is enabled or has failed: no fence of the instance would keep it from starting.
# shellcheck disable=SC2013 # The ids are words.
ceph_drop_duplicate() {
	ceph_plain=$(grep ' ceph-mon[.]service idle$' stopped.out) || return 0
	ceph_words=$(quorate_process_words "${ceph_plain%% *}")
	for id in $(grep -F ' ceph-mon@' stopped.out | cut -d ' ' -f 1); do
		[ "$(quorate_process_words "$id")" != "$ceph_words" ] || sed -i '/ ceph-mon[.]service /d' stopped.out
	done
}

# Collects the answers about the running monitors, and then about the stopped ones.
ceph_adopt() {
	ask ceph 0 command -v ceph
	ask cephadm 0 ceph_by_cephadm
	# A monitor gives its process this name, whatever its binary is called.
	ask processes 0 quorate_processes ceph-mon
	while read -r id where unit; do
		ask "started.$id" 0 ceph_started_with "$id"
		# A process on the host that runs outside any unit.
		if [ "$where $unit" = 'host -' ]; then
			unit=$(ceph_unit_for <"started.$id.out")
			tell "unit-for.$id" "$unit"
		fi
		# Only an instance of ceph-mon@ on the host is queried. Within this block, $unit becomes the monitor's name.
		[ "$where" != host ] || [ "$unit" = "${unit#ceph-mon@}" ] || {
			unit=${unit#ceph-mon@}
			unit=${unit%.service}
			ask status 0 ceph_socket "$unit" mon_status version
			ask strangers 0 ceph_strangers "/var/lib/ceph/mon/ceph-$unit"
			# The usual admin socket has not answered, so the one that the process has open is tried.
			[ -s status.out ] || {
				ask socket 0 ceph_open_socket "$id"
				read -r ceph_path <socket.out && [ ! "$ceph_path" -ef "/run/ceph/ceph-mon.$unit.asok" ] || continue
				ask other-status 0 ceph_socket "$ceph_path" mon_status
				ask public-addr 0 ceph_socket "$ceph_path" =public_addr
				continue
			}
			ask public-addr 0 ceph_socket "$unit" =public_addr
			ask elsewhere 0 ceph_data_elsewhere "$unit"
			ask login 0 ceph_logs_in "$unit"
		}
	done <processes.out
	set --
	# Each data directory suggests a unit that may be stopped. The arguments collect these units.
	for folder in /var/lib/ceph/mon/ceph-*; do
		case $folder in *.quorate-*) ;; *) [ ! -d "$folder" ] || set -- "$@" "ceph-mon@${folder#*/mon/ceph-}.service" ;; esac
	done
	quorate_find_stopped ceph-mon '^([^ ]*/)?ceph-mon ' "$@"
	ceph_drop_duplicate
	while read -r id _ unit _; do
		unit=${unit#ceph-mon@}
		ask "elsewhere.$id" 0 ceph_stopped_elsewhere "$id" "${unit%.service}"
	done <stopped.out
	quorate_proc=''
	[ -s processes.out ] || [ -s stopped.out ] || return 0
	ask lacks 0 ceph_lacks
	ask mon-host 2 grep -E '^[[:space:]]*mon[-_ ]host[[:space:]]*=' /etc/ceph/ceph.conf
	[ -s status.out ] || ask release 3 ceph-mon --version
}
ceph_adopt
