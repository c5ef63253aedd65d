# Tests the route to another node, and whether full-size packets arrive there. Only the TCP probe reaches a service.

# HOST: prints `ip ADDRESS`, or `ip` alone if the name does not resolve. Then prints `mtu BYTES` or `noroute REASON`, if iproute2
# is installed. Sets quorate_ip and quorate_mtu.
quorate_route() {
	quorate_mtu='' quorate_ip=$(quorate_address "$1")
	[ -n "$quorate_ip" ] || command -v getent >/dev/null || return 0
	echo "ip $quorate_ip"
	[ -n "$quorate_ip" ] && command -v ip >/dev/null || return 0
	if ! quorate_said=$(LC_ALL=C ip -o route get "$quorate_ip" 2>&1); then
		# A blackhole route is reported only as "Invalid argument".
		case $quorate_said in *'Invalid argument' | *unreachable | *'No route to host' | *'Permission denied') ;; *) return 0 ;; esac
		case $quorate_ip in *:*) quorate_family=-6 ;; *) quorate_family=-4 ;; esac
		quorate_rule=$(ip "$quorate_family" -o route show table all match "$quorate_ip" | grep -E '^(blackhole|unreachable|prohibit) ' | head -n 1)
		echo "noroute ${quorate_rule:-${quorate_said#*: }}"
		return 0
	fi
	case $quorate_said in
	*' mtu '*) ;;
	*' dev '*) quorate_said=${quorate_said#* dev } quorate_said=$(ip -o link show dev "${quorate_said%% *}") ;;
	esac
	quorate_said=${quorate_said#* mtu } quorate_said=${quorate_said#lock }
	case ${quorate_said%% *} in '' | *[!0-9]*) return 0 ;; esac
	quorate_mtu=${quorate_said%% *}
	echo "mtu $quorate_mtu"
}

# HOST ROUNDS [BYTES]: the lines of quorate_route, then `ok BYTES` or `lost BYTES`, or neither if no probe is answered. With
# BYTES, the packets are no larger than that, nor than those of the open TCP connections, whose size a router may have clamped.
# BYTES is 0 if the MTU of the other end is unknown. Then only an open connection shows which size must arrive.
# The line `ping` says that the result is that of ping.
# Reads: quorate_ip (from quorate_route).
quorate_full_size() {
	quorate_route "$1"
	[ -n "$quorate_mtu" ] || return 0
	case $quorate_ip in *:*) quorate_header=40 ;; *) quorate_header=20 ;; esac
	quorate_limits=${3:+"$3 $(quorate_tcp_packet_bytes "$quorate_ip" "$quorate_header")"}
	[ "$quorate_limits" != '0 ' ] || return 0
	for quorate_one in 65000 ${quorate_limits#0 }; do
		[ "$quorate_one" -ge "$quorate_mtu" ] || quorate_mtu=$quorate_one
	done
	# The headers of UDP and of ICMP both have 8 bytes.
	set -- "$quorate_ip" $((quorate_mtu - quorate_header - 8)) "$2"
	if ! quorate_said=$(quorate_udp_probe "$@"); then
		quorate_said=$(quorate_ping_probe "$@") || return 0
		echo ping
	fi
	echo "$quorate_said $quorate_mtu"
}

# ADDRESS HEADER_BYTES: prints the size of the largest packet that an open TCP connection to that address may send, if there is one.
quorate_tcp_packet_bytes() {
	timeout 1 ss -toin state established dst "[$1]" 2>/dev/null | {
		quorate_most=0
		while read -r quorate_line; do
			case $quorate_line in *' mss:'*) ;; *) continue ;; esac
			quorate_one=${quorate_line#* mss:} quorate_one=$((${quorate_one%% *} + $2 + 20))
			case " $quorate_line" in *' ts '*) quorate_one=$((quorate_one + 12)) ;; esac
			[ "$quorate_one" -le "$quorate_most" ] || quorate_most=$quorate_one
		done
		[ "$quorate_most" = 0 ] || echo "$quorate_most"
	}
}

# ADDRESS PAYLOAD_BYTES ROUNDS: prints "ok", or "lost" if only the small packet is answered in ROUNDS rounds. Fails otherwise.
# The packets go to the port of traceroute, and the other kernel answers "port unreachable". That answer is small, so this tests one
# direction. The kernel limits the rate of these answers; the large packet is sent first, so that it gets the last one.
quorate_udp_probe() {
	# shellcheck disable=SC2016
	LC_ALL=C timeout 4 bash -c '
		exec 3<>"/dev/udp/$0/33434" 4<>"/dev/udp/$0/33434" || exit
		send() { dd if=/dev/zero bs="$2" count=1 2>&1 >&"$1"; }
		answer() { read -r -t "$2" -n 1 -u "$1" _ 2>&1; }
		small=0 silent=0
		said=$(send 3 "$1"; answer 3 0.1)
		until [[ $said == *refused* ]]; do
			[[ $said != *"too long"* ]] && ((silent < $2)) || exit
			((small < $2)) || { echo lost; exit; }
			said=$(send 3 "$1"; printf . >&4; answer 3 0.25)
			if [[ $(answer 4 0.01) == *refused* ]]; then ((++small)); else ((++silent)); fi
		done
		echo ok' "$@" 2>/dev/null
}

# The same with ping, where a firewall drops UDP. The answer is as large as the request, so either direction may have lost it.
quorate_ping_probe() {
	quorate_round=0 quorate_wait=0.7
	[ "$3" != 1 ] || quorate_wait=0.3
	while [ "$quorate_round" -lt "$3" ]; do
		quorate_said=$(LC_ALL=C timeout "$quorate_wait" ping -n -c 1 -M 'do' -s "$2" "$1" 2>&1)
		case $?/$quorate_said in
		0/*) echo ok && return ;;
		124/*) ;;
		*) return 1 ;;
		esac
		timeout "$quorate_wait" ping -n -c 1 "$1" >/dev/null 2>&1 || return
		quorate_round=$((quorate_round + 1))
	done
	echo lost
}

# HOST PORT: sends several full-size TCP segments to that port. Prints "ok" if they arrive, or "lost" if they are not acknowledged
# within 3 s. Fails if it cannot tell. Every byte is 0xFF, which the services reject as a negative length or an unknown version.
# Zeros would not do: ZooKeeper reads them as the id of server 0, and closes its connection to that server.
quorate_tcp_probe() {
	# shellcheck disable=SC2016
	LC_ALL=C timeout 10 bash -c '
		trap "" PIPE
		exec 3<>"/dev/tcp/$0/$1" && inode=$(readlink "/proc/$$/fd/3") || exit
		inspect() { read -r _ _ _ state queues _ <<<"$(grep -hsE -m 1 "^ *([^ ]+ +){9}${inode//[^0-9]/} " /proc/net/tcp /proc/net/tcp6)"; }
		# A reset proves that the data has arrived, unless the listener closes every connection.
		sleep 0.1
		inspect
		[ "$state" = 01 ] || exit
		head -c 20000 /dev/zero | tr "\0" "\377" | dd bs=20000 iflag=fullblock >&3 || exit
		for pause in 0.01 0.05 0.2 0.75 1 1; do
			sleep "$pause"
			inspect
			if [[ $queues == 00000000:* ]] || { [ -z "$state" ] && ! printf "\377" >&3; }; then
				echo ok
				exit
			fi
		done
		[ "$state" = 01 ] && echo lost' "$@" 2>/dev/null
}
