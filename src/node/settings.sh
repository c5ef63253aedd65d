# Reads where a member listens, and where it could listen. host_addresses.ts and listening_sockets.ts decode the answers.

# ADDRESS: the last part of a node check. Only a node without a serving member may get listen addresses from a change, or one
# whose plugin has set look_unconfigured.
# Reads: look_unconfigured, pid (from the caller).
look_addresses() {
	[ -z "$pid" ] || [ ! -s latch.out ] || [ -e running-log.code ] || [ -n "${look_unconfigured-}" ] || return 0
	ask host-addresses 0 look_host_addresses
	# Resolve the address only if it is a host name.
	case $1 in *:*) ;; *[!0-9.]*) ask own-name 1 getent ahosts "$1" ;; esac
}

# Prints the IPv4 and IPv6 addresses of the host. In fib_trie, a line "|-- 10.0.0.5" is followed by "/32 host LOCAL" if the address
# is local, so sed holds each address until it has seen the lines after it.
look_host_addresses() {
	sed -n '/\/32 host LOCAL/{g;s/^.* //p;};/--/h' /proc/net/fib_trie || return
	[ ! -e /proc/net/if_inet6 ] || while read -r line _; do echo "$line"; done </proc/net/if_inet6
}

# PID: prints the range of ephemeral ports, and then the local end of each TCP socket on which the process listens.
look_sockets() {
	cat /proc/sys/net/ipv4/ip_local_port_range || return
	# shellcheck disable=SC2012 # The names are numbers.
	look_own=$(ls -l "/proc/$1/fd") || return
	# The kernel lists the listeners first, and a server may have thousands of connections.
	# So sed skips the header, and quits at the first socket whose state is not 0A (listening).
	for look_table in "/proc/$1/net/tcp" "/proc/$1/net/tcp6"; do
		[ ! -e "$look_table" ] || sed -n '1d;/:0000 0A /!q;p' "$look_table"
	done | while read -r _ look_end _ _ _ _ _ _ _ look_inode _; do
		case $look_own in *"socket:[$look_inode]"*) echo "$look_end" ;; esac
	done
	# A process that has exited meanwhile would seem to listen nowhere.
	[ -e "/proc/$1/exe" ]
}
