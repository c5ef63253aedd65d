# Checks a leader that takes no clients (leaderServes=no); dedicated_leader.ts has the argument.

# Prints the quorum port of this node's server; see `quorumPortShell`.
zk_own_quorum_port() {
	echo 2888
}

# QUORUMPORT: prints the addresses of the servers that are connected to this host at that port.
zk_learners() (
	sed -nE "s/^ *[0-9]+: [0-9A-F]+:$(printf %04X "$1") ([0-9A-F]+):[0-9A-F]{4} 01 .*/\1/p" /proc/net/tcp /proc/net/tcp6 2>/dev/null |
		while read -r hex; do quorate_kernel_address "$hex" localhost; done
)

# PORT QUORUMPORT: prints the address of a serving follower of this node's server. 1: it has none. 2: a server that is connected to it
# does not answer on the client port, and may be a follower.
zk_find_follower() (
	silent=0
	for address in $(zk_learners "$2"); do
		case $(zk_word "$address" "$1" srvr 2>/dev/null) in
		*'Mode: follower'*) printf '%s\n' "$address" && exit ;;
		'') silent=$((silent + 1)) ;;
		esac
		# Each silent server may cost seconds.
		[ "$silent" -lt 2 ] || break
	done
	[ "$silent" = 0 ] || exit 2
	exit 1
)

# PORT QUORUMPORT: opens the session of the check at a follower. 1: this node's server is not shown to lead.
# Reads: dir, main, pid, service (from the caller); zk_position (from zk_position).
zk_check_dedicated_leader() {
	ask follower 0 zk_find_follower "$1" "$2"
	read -r zk_follower <follower.out || return 1
	zk_position "$pid"
	ask follower-read 0 zk_read "$zk_follower" "$1"
	[ -s follower-read.out ] && zk_learners "$2" | grep -qxF -- "$zk_follower" || return 1
	ask leader-epochs 0 zk_epochs "$dir"
	ask leader-version 0 zk_process_version "$service" "${main:-$pid}" "$pid"
	[ ! -r "/proc/$pid/fd" ] || ask logs 0 zk_has_logged "$pid" "$zk_position"
	return 0
}

# HOST PORT QUORUMPORT MEMBERSHIP: `zk_check_server` for a leader that says that it does not serve. Every leader says so until a
# majority has synced with it, so it is asked again afterwards.
zk_check_unserving_leader() {
	zk_check_dedicated_leader "$2" "$3" || return
	ask srvr 0 zk_word "$1" "$2" srvr
	! grep -q 'not currently serving' srvr.out || return 0
	rm -f follower-read.*
	zk_check_server "$@"
}

# SERVICE MAINPID PID: prints the version that the process runs, by the jar that it has open. If an upgrade has replaced that jar,
# its mark has the version.
zk_process_version() (
	mark=/var/lib/quorate/$1/former
	if grep -qsxF "process=$(zk_process "$2")" "$mark"; then exec sed -n 's/^version=//p' "$mark"; fi
	# shellcheck disable=SC2012 # One process reads all links.
	jar=$(QUOTING_STYLE=literal ls -l "/proc/$3/fd" | sed -nE 's#^[^>]*> (/.*/zookeeper(-[0-9][^/]*)?\.jar( \(deleted\))?)$#\1#;T;p;q')
	case ${jar##*/} in
	zookeeper-*) printf '%s\n' "${jar##*/zookeeper-}" ;;
	zookeeper.jar) zk_installed "$jar" ;;
	esac | grep -oE '^[0-9]+\.[0-9]+\.[0-9]+'
)

# HOST QUORUMPORT: this host is connected to that port. A server connects only to the quorum port of its leader.
zk_is_connected() (
	for hex in $(zk_follows "$2"); do
		# getent also gives both addresses the same spelling.
		connected=$(getent ahosts -- "$(quorate_kernel_address "$hex" localhost)" | sed -n '1s/ .*//p')
		timeout 2 getent ahosts -- "$1" | sed 's/ .*//' | grep -qxF -- "${connected:-none}" && exit
	done
	exit 1
)

# HOST QUORUMPORT PORT: this node's server opens a session at PORT, while it follows the server at HOST.
zk_is_followed() (
	here=localhost
	! zk_is_bound || here=$(zk_listener "$3")
	zk_is_connected "$1" "$2" && zk_serving "$here" "$3" >/dev/null && zk_is_connected "$1" "$2"
)
