# Reads the state of a Ceph monitor, for the node check and for steps. Only ceph_ask needs Python, a quorum and a key, so a check
# runs it on the leader's node alone.

# ID WORD…: sends each command to the monitor's admin socket, and prints the answers as a JSON list. ID may be the
# socket's path. `=NAME` asks for a setting, and yields null if the release lacks it. The shell cannot open a Unix socket,
# and every Debian has perl-base.
ceph_socket() {
	perl -MSocket=AF_UNIX,SOCK_STREAM,pack_sockaddr_un -e '
		alarm 4;
		my $path = shift;
		$path = "/run/ceph/ceph-mon.$path.asok" unless $path =~ m{/};
		my @said;
		for my $word (@ARGV) {
			my $socket;
			socket $socket, AF_UNIX, SOCK_STREAM, 0 and connect $socket, pack_sockaddr_un $path or die "$path: $!\n";
			my $is_setting = $word =~ s/^=/config get","var":"/;
			syswrite $socket, "{\"prefix\":\"$word\"}\0";
			my ($length, $text);
			4 == read $socket, $length, 4 or die "$path gave no answer\n";
			$length = unpack "N", $length;
			$length == read $socket, $text, $length or die "$path gave half an answer\n";
			push @said, $is_setting && $text !~ /^\s*[{]/ ? "null" : $text;
		}
		print "[", join(",", @said), "]\n"' "$@"
}

# Chooses the user ceph. Ceph's programs write logs and load plugins where their settings say, and those come from ceph.conf, which
# that user may own, and from the monitors.
ceph_user() {
	quorate_set_user ceph || :
}

# COMMAND…: runs it as that user.
# Reads: quorate_become (from quorate_set_user).
ceph_as_user() (
	ceph_user
	# shellcheck disable=SC2086
	exec $quorate_become "$@"
)

# FILE: chooses that user, and sets ceph_conf to a path at which it can read this config file. Ceph's programs need some file, and take
# what is missing in it from their arguments.
# Reads: quorate_lent (from quorate_lend).
ceph_lend_conf() {
	ceph_user
	ceph_conf=/dev/null
	[ ! -e "$1" ] || { quorate_lend 4 "$1" && ceph_conf=$quorate_lent; }
}

# ID MONITORS SECONDS WORD…: sends a command to the cluster with the monitors' own key, which has all permissions. Without
# a quorum it times out. Exit code 13: the monitors reject that key.
# Reads: ceph_conf (from ceph_lend_conf); quorate_become (from quorate_set_user); quorate_lent (from quorate_lend).
ceph_ask() {
	ceph_at=$2 ceph_limit=$3 ceph_keyring=/var/lib/ceph/mon/ceph-$1/keyring
	# The client needs the same checksums and connection modes as the monitor.
	ceph_client_flags=$(ceph_written_flags "ceph-mon@$1.service")
	shift 3
	(
		ceph_lend_conf /etc/ceph/ceph.conf && quorate_lend 5 "$ceph_keyring" && cd / || exit
		# shellcheck disable=SC2086
		quorate_exec_timeout -k 1 "$ceph_limit" $quorate_become ceph -c "$ceph_conf" $ceph_client_flags --name mon. \
			--keyring "$quorate_lent" -m "$ceph_at" "$@"
	)
	ceph_code=$?
	# After `ceph auth rotate mon.` the key in the monitors' database is the valid one, and Ceph leaves these files as they are.
	[ "$ceph_code" != 13 ] || echo "its key is rejected, as after \`ceph auth rotate mon.\`; update it on that host, without a restart:" \
		"\`key=\$(ceph auth get mon.) && echo \"\$key\" >$ceph_keyring\`" >&2
	return "$ceph_code"
}

# ID MONITORS [DIR]: prints the map, then the entries of the config database for public_network and for the settings that must be equal.
# Then comes the leader's last comparison of the clocks. One `ceph` process takes all commands for the price of one. The rest of that
# database may hold secrets, and stays on the node. Without the override, the client goes on with any monitor of the map.
# The Paxos version comes last: once the monitor has served a read, its store has every earlier commit.
ceph_record() {
	ceph_said=$(printf '%s\n' 'mon dump' 'config dump' time-sync-status | ceph_ask "$1" "$2" 8 --mon_host_override="$2" -f json) || return
	printf '%s\n' "$ceph_said" | ceph_filter_and_add_version "${3-}" '^\{.*|\{"section":"[^"]*","name":"(?:public_network|'"$(ceph_equal_names)"')",[^{}]*\}'
}

# ID MONITORS STATES: the plugin's part of the node check for the monitor ID, whose configured addresses are MONITORS.
# A monitor in the quorum has the state `leader` or `peon`, which is Ceph's word for a follower. One query through the cluster
# shows that the whole quorum works, so only a monitor in one of the STATES sends it. STATES is usually `leader`. It is
# `leader|peon` if the leader's node has given no result.
# Reads: asked (from ask); dir, pid, service, unit (from the caller).
ceph_look() {
	# Ceph's store tool gets only 4 s, so that a slow disk does not hold up the check.
	# reading and proving are the process ids of background jobs, which are awaited at the end.
	ceph_patience=4 reading='' proving=''
	[ -z "$pid" ] || ask status 0 ceph_socket "$1" mon_status version =public_network =public_bind_addr =auth_supported \
		=auth_cluster_required =auth_service_required =ms_mon_cluster_mode =mon_lease =mon_lease_ack_timeout_factor \
		=mon_accept_timeout_factor =mon_election_timeout
	# $asked is the exit code of the last question. So the first branch is for a monitor that runs and has answered.
	if [ -n "$pid" ] && [ "$asked" = 0 ]; then
		# Empty if the monitor is outside the quorum.
		ceph_state=$(sed -nE 's/^ *"state": *"(leader|peon)".*/\1/p' status.out)
		if [ -n "$ceph_state" ]; then
			ask proof 0 ceph_prove "$1" "$dir" &
			proving=$!
		fi
		if [ "$ceph_state" = leader ] || { [ -n "$ceph_state" ] && [ "$3" != leader ]; }; then
			ask record 0 ceph_record "$1" "$(ceph_own_addresses "$1" "$2")" "$dir" &
			reading=$!
			# Followers are asked to query only after the leader's query has failed, so the logged errors are of interest then.
			[ "$3" = leader ] || look_errors
		elif [ -z "$ceph_state" ]; then
			ask addresses 0 ceph_addresses
			ask public-addr 0 ceph_socket "$1" =public_addr
			look_errors
		fi
		[ ! -d "/etc/systemd/system/$unit.d" ] || ask written 0 ceph_written_flags "$unit"
		! ceph_is_nearly_full || ask settings 0 ceph_settings "$1" "$unit"
		# If the binary was replaced after the start, the installed version may differ from the running one.
		case $(readlink "/proc/$pid/exe") in *' (deleted)') ask program 3 ceph-mon --version ;; esac
	else
		ceph_look_stopped "$1" &
		reading=$!
		[ -z "$pid" ] || [ -S "/run/ceph/ceph-mon.$1.asok" ] || ceph_check_other_socket
		ask program 3 ceph-mon --version
	fi
	ask joining 0 test -e "/var/lib/quorate/$service/joining"
	for mark in former failed entry; do
		[ ! -e "/var/lib/quorate/$service/$mark" ] || ask "$mark" 0 cat "/var/lib/quorate/$service/$mark"
	done
	! grep -qsx leveldb "$dir/kv_backend" || ask leveldb 0 ceph_engine "$dir"
	! quorate_has_osds || tell osds yes
	# Exit code 0: the store on the disk is not the one that the latch records.
	ask other 0 ceph_is_other "$service" "$dir"
	other=$asked
	if [ -z "$pid" ] && ceph_needs_scan "$dir"; then
		ceph_look_failed_disk "$dir" "$other"
	else
		ask disk 0 ceph_look_disk "$dir" "$other"
	fi
	[ -z "$reading" ] || wait "$reading"
	[ -z "$proving" ] || wait "$proving"
}

# Prints `NAME HOST PORT` for each monitor in the quorum of the status on standard input. That status lists the quorum as ranks.
ceph_quorum() {
	perl -0 -ne '
		s/\s//g;
		my ($quorum) = /"quorum":\[([\d,]*)\]/ or exit;
		for my $rank (split /,/, $quorum) {
			print "$1 $2 $3\n" if /"rank":$rank,"name":"([^"]*)".*?"addr":"\[?([^"\]]+)\]?:(\d+)"/;
		}'
}

# NAME: succeeds if the status on standard input has a quorum, and the monitor NAME is not in it.
ceph_quorum_lacks() {
	ceph_quorum_names=$(ceph_quorum | cut -d ' ' -f 1)
	[ -n "$ceph_quorum_names" ] && ! printf '%s\n' "$ceph_quorum_names" | grep -qxF -e "$1"
}

# ID CONFIGURED: prints the addresses that the monitor has in its own map. It accepts clients at no others.
# The brackets make them one monitor. Otherwise a client tries both protocols, and if v1 answers first, it connects again to any
# monitor of the map. That may be a peon, which serves no reads while a commit waits for a dead monitor.
ceph_own_addresses() {
	# In the list "mons" of the status, sed finds this monitor's entry. It collects each pair of "type" and "addr" as
	# v2:HOST:PORT, and joins them with commas.
	ceph_own=$(sed -nE '/"mons": \[/,$!d;/"name": "'"$1"'"/,/^ *\]/!d;/"type"/{N;s/.*"(v[12])".*"addr": "([^"]+)".*/\1:\2/;H;}
		/^ *\]/{g;s/^\n//;s/\n/,/g;s/.*/[&]/;p;q;}' status.out)
	printf '%s\n' "${ceph_own:-$2}"
}

# Asks a monitor for its state at the admin socket that its process has opened.
# Reads: pid (from the caller).
ceph_check_other_socket() {
	ask other-socket 0 ceph_open_socket "$pid"
	! read -r ceph_path <other-socket.out || ask other-status 0 ceph_socket "$ceph_path" mon_status
}

# PID: prints the path of that socket, also if the file was deleted.
ceph_open_socket() {
	# Finds the sockets of the process in the kernel's table, and prints the first path that listens (flags 00010000).
	quorate_sockets "$1" | grep -wFf - "/proc/$1/net/unix" | sed -n 's|^[^/]* 00010000 [^/]*/|/|;T;p;q'
}

# DIR: prints `rocksdb` if the store has a file that only RocksDB writes.
ceph_engine() {
	[ ! -e "$1/store.db/IDENTITY" ] || echo rocksdb
}

# Succeeds if at most a tenth of the disk is free.
ceph_is_nearly_full() {
	{ read -r _ _ ceph_total ceph_free _ || [ -n "${ceph_free-}" ]; } <disk-free.out && [ $((10 * ceph_free)) -le "$ceph_total" ]
}

# ID: collects the facts that decide whether a monitor that does not answer could start and join.
# Reads: dir, unit (from the caller).
ceph_look_stopped() {
	ask settings 0 ceph_settings "$1" "$unit" host &
	# The tool needs a map to list the features that this release has.
	ask features 4 monmaptool --create --feature-list parseable .map &
	ask addresses 0 ceph_addresses
	# /etc/pve is a cluster file system, which may hang.
	ask proxmox 2 test -d /etc/pve
	if [ ! -e "$dir/store.db/CURRENT" ]; then
		ask strangers 0 ceph_strangers "$dir"
		ask lost-keyring 0 ceph_lost_keyring "$1" "$dir"
	fi
	wait
}

# DIR: the store of a stopped monitor is scanned for damage only after a failure or a fence. A monitor that was stopped cleanly is
# simply started, because it may never read a corrupt block.
# Reads: service (from the caller).
ceph_needs_scan() {
	[ -e "$1/store.db/CURRENT" ] && { ! grep -qx Result=success unit.out || [ -e "/var/lib/quorate/$service/fenced" ]; }
}

# DIR OTHER: asks for the ids of a store, and scans it for damage. Both use one copy, because the first tool that opens a copy has
# to replay its write-ahead log. RocksDB locks the copy, so the tools cannot run in parallel.
ceph_look_failed_disk() (
	ceph_copied=''
	if ceph_copy "$1"; then ceph_copied=yes; fi
	ask disk 0 ceph_look_disk "$1" "$2"
	[ -z "$ceph_copied" ] || ask whole 0 ceph_scan
)

# DIR OTHER: like ceph_disk_id. OTHER is the exit code of ceph_is_other. A stopped store that is not the latched one
# counts as blank too, because it lacks what the monitor has acknowledged.
# Reads: pid (from the caller).
ceph_look_disk() {
	ids=$(ceph_map_to=map; [ ! -s status.out ] || ceph_status=$(cat status.out); ceph_disk_id "$1") || return
	[ -n "$pid" ] || [ "$2" != 0 ] || ids="${ids% blank} blank"
	printf '%s\n' "$ids"
}

# DIR: prints the id that each `ceph-mon --mkfs` gives to its store.
ceph_store() {
	read -r ceph_store <"$1/store.db/IDENTITY" || [ -n "$ceph_store" ] || return
	printf '%s\n' "$ceph_store"
}

# SERVICE DIR: succeeds if the latch of this service names another store than the one in DIR.
# Reads: ceph_store (from ceph_store).
ceph_is_other() {
	ceph_store "$2" >/dev/null 2>&1 || return 1
	while IFS='=' read -r key value; do
		[ "$key" != store ] || [ "$value" = "$ceph_store" ] || return 0
	done 2>/dev/null <"/var/lib/quorate/$1/latch"
	return 1
}

# DIR: sets ceph_id to the monitor's name. The store does not contain it, so it comes from the name of the directory, or
# of a link to it.
ceph_name() {
	ceph_id=${1%/} ceph_id=${ceph_id%/.quorate-next} ceph_id=${ceph_id%.quorate-next}
	for ceph_link in /var/lib/ceph/mon/ceph-*; do
		[ ! -L "$ceph_link" ] || [ ! "$ceph_link" -ef "$ceph_id" ] || ceph_id=$ceph_link
	done
	ceph_id=${ceph_id##*/ceph-}
}

# DIR: succeeds if it has a store. 1: it has none, or an incomplete one. 3: it has tables, but has lost the file CURRENT,
# which RocksDB writes first.
ceph_has_store() {
	[ ! -e "$1/store.db/CURRENT" ] || return 0
	for ceph_file in "$1"/store.db/*.sst; do
		[ ! -e "$ceph_file" ] || { quorate_fail "$1/store.db has lost its file CURRENT"; return 3; }
	done
	return 1
}

# DIR: prints `CLUSTER MEMBER`, and `blank` where the store has nothing to serve: it has never been in a quorum, or it knows that its
# monitor was removed. 1: there is no store; 2: it cannot be read; 3: it is too damaged to say whose it is. In a check, ceph_map_to
# names the answer that gets the map of a stopped monitor, and ceph_status has the answer of a running one.
# Reads: ceph_id (from ceph_name); ceph_map_to, ceph_status (from ceph_look_disk); ceph_served (from ceph_map_in_copy).
# Reads: ceph_copied (from ceph_look_failed_disk); ceph_work (from ceph_work).
ceph_disk_id() (
	ceph_has_store "$1" || exit
	ceph_name "$1"
	map='' blank=''
	# A running monitor locks its store, so it is asked instead. Its answer does not apply to a store that a recovery has
	# prepared.
	case $1 in *.quorate-next) ;; *) map=${ceph_status:-$(ceph_socket "$ceph_id" mon_status 2>/dev/null)} ;; esac
	# A monitor in a crash loop may have started since the check began. This answer is then the only source of its address.
	if [ -n "${ceph_map_to-}" ] && [ -z "${ceph_status-}" ] && [ -n "$map" ]; then tell late-status "$map"; fi
	[ -n "$map" ] || {
		[ -n "${ceph_copied-}" ] || ceph_copy "$1" || exit 2
		! ceph_map_in_copy || map=$(TZ=UTC monmaptool --print "$ceph_work/value")
		[ -n "$ceph_served" ] || blank=' blank'
		printf '%s\n' "$map" | ceph_lists "$ceph_id" || blank=' blank'
		[ -z "$blank" ] || ceph_scan || exit
		if [ -n "${ceph_map_to-}" ]; then
			tell "$ceph_map_to" "$map"
			tell stored-version "$(ceph_version_in_copy)"
		fi
	}
	cluster=$(printf '%s\n' "$map" | ceph_cluster)
	# A cluster id has the 32 digits of the fsid, a T, and the 14 digits of the creation time.
	[ "${#cluster}" = 47 ] || { quorate_fail "$1/store.db does not say of which cluster it is"; exit 2; }
	printf '%s %s%s\n' "$cluster" "$ceph_id" "$blank"
)

# Prints the last Paxos version that the copied store has committed (S32), or nothing.
ceph_version_in_copy() (
	ceph_number paxos last_committed 2>/dev/null
)

# Extracts the monmap from the copied store into the file `value`. Sets ceph_served, which is empty if the store has never
# been in a quorum. Such a store uses the monmap that it was created with.
# Reads: ceph_work (from ceph_work).
ceph_map_in_copy() {
	ceph_served=yes
	ceph_key monitor joined || ceph_served=''
	if [ -z "$ceph_served" ] && ceph_key mkfs monmap; then
		return 0
	elif ceph_key monmap last_committed; then
		ceph_key monmap "$(od -An -t u8 "$ceph_work/value" | tr -d ' ')"
	else
		# It has emptied itself to copy the others' data.
		ceph_key mon_sync latest_monmap
	fi
}

# DIR: prints the map of a store that has been in a quorum.
# Reads: ceph_served (from ceph_map_in_copy); ceph_work (from ceph_work).
ceph_stored_map() (
	ceph_copy "$1" && ceph_map_in_copy && [ -n "$ceph_served" ] && TZ=UTC monmaptool --print "$ceph_work/value"
)

# ID: succeeds if the map on standard input has this monitor. monmaptool prints it as
# `0: [v2:10.0.0.11:3300/0] mon.n1; crush_location {…}`.
ceph_lists() {
	ceph_names | grep -qxF -e "$1"
}

# Prints the names of the monitors in the map on standard input, a line each.
ceph_names() {
	sed -nE 's/^[0-9]+: [^ ]+ mon\.([^; ]+).*/\1/p'
}

# The cluster of the map on standard input, as monitors or monmaptool print it; they use the local time. See `clusterOf` in mon_status.ts.
ceph_cluster() {
	sed -nE 's/^ *"?(fsid|created)"?:? "?([0-9a-fTZ: .+-]*).*/\1 \2/p' | while read -r key value; do
		case $key in
		fsid) printf '%sT' "$(printf %s "$value" | tr -dc 0-9a-f)" ;;
		# Clusters of before 2017 have 0.000000.
		created) printf %.14s "$(printf %s "$value" | tr -dc 0-9)00000000000000" ;;
		esac
	done
}
