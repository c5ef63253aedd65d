# Finds listening ports, and tests TCP and TLS connections between nodes (S12, S28).

# PORT…: succeeds if a process listens on one of these ports.
quorate_listening() {
	quorate_has_listener self '' "$@"
}

# PID ADDRESS PORT: the same in the network of a process. For IPv6, or without an ADDRESS, only the port counts.
quorate_listens() {
	quorate_hex=''
	case $2 in
	*:*) ;;
	*.*.*.*)
		# The kernel writes the four bytes in reverse order: 10.0.0.5 is 0500000A.
		quorate_rest=${2#*.} quorate_last=${2#*.*.}
		quorate_hex=$(printf %02X "${2##*.}" "${quorate_last%.*}" "${quorate_rest%%.*}" "${2%%.*}")
		;;
	esac
	quorate_has_listener "$1" "$quorate_hex" "$3"
}

# UNIT PORT…: waits until all these ports are open. Fails if the unit's main process exits, or after about three seconds.
quorate_await_ports() (
	main=$(sv_value "$1" MainPID)
	shift
	tries=0
	for port; do
		until quorate_listens "$main" '' "$port"; do
			tries=$((tries + 1))
			[ "$tries" -le 60 ] && [ -d "/proc/${main:-none}" ] && sleep 0.05 || exit
		done
	done
)

# PID ADDRESS PORT…: ADDRESS as the kernel writes it, or empty for any. The kernel lists the listeners first. To list the connections
# it walks a table of the whole machine, so the read ends at the first one.
quorate_has_listener() {
	quorate_net=$1 quorate_hex=$2
	shift 2
	# bash reads ahead and seeks back after each line. The kernel then rebuilds the table, so a line is skipped if a socket has closed.
	if [ -n "${BASH_VERSION-}" ]; then
		quorate_wanted=$(printf '|%04X' "$@")
		quorate_listens_at "$quorate_net" "0+|${quorate_hex:-[0-9A-F]+}" "${quorate_wanted#|}" && return
		return 1
	fi
	quorate_net=/proc/$quorate_net/net
	for quorate_table in tcp tcp6; do
		[ -r "$quorate_net/$quorate_table" ] || continue
		while read -r _ quorate_local _ quorate_socket _; do
			# The state 0A is "listening", and 01 is "established". An address of only zeros stands for all addresses.
			case $quorate_socket in 0A) ;; 01) break ;; *) continue ;; esac
			case ${quorate_local%:*} in "$quorate_hex") ;; *[!0]*) [ -z "$quorate_hex" ] || continue ;; esac
			for quorate_wanted; do [ $((0x${quorate_local#*:})) != "$quorate_wanted" ] || return 0; done
		done 2>/dev/null <"$quorate_net/$quorate_table"
	done
	return 1
}

# PID ADDRESSES PORTS: the same by expressions, as the kernel writes them.
quorate_listens_at() {
	grep -qsE "^ *[0-9]+: ($2):($3) [0-9A-F]+:0000 0A " "/proc/$1/net/tcp" "/proc/$1/net/tcp6"
}

# PROCESS PORT…: another program that listens there while the service is stopped would be in its way.
# Reads: called, dir, node, unit (from the caller).
quorate_ports_free() {
	preflight_process=$1
	shift
	quorate_listening "$@" && quorate_stopped "$unit" "$preflight_process" "$dir" 2>/dev/null || return 0
	for port; do
		quorate_listening "$port" || continue
		quorate_refuse "port $port of $node is in use, but not by this cluster's $called" "check that $node is the right host; \`ss -ltnp\` there names the program"
		return
	done
}

# ADDRESS:PORT, or a URL: sets quorate_host, without brackets, and quorate_port.
quorate_endpoint() {
	quorate_host=${1#*://} quorate_host=${quorate_host%%/*} quorate_port=${quorate_host##*:} quorate_host=${quorate_host%:*}
	quorate_host=${quorate_host#\[} quorate_host=${quorate_host%\]}
}

# WHAT WHOM ENDPOINT…: refuses unless one endpoint accepts a connection. Sets quorate_peer to it; to nothing if that cannot be tested.
# Reads: node (from the caller); quorate_host, quorate_port (from quorate_endpoint).
quorate_reaches_one() {
	quorate_what=$1 quorate_whom=$2 quorate_untested=''
	shift 2
	for quorate_peer; do
		quorate_endpoint "$quorate_peer"
		quorate_said=$(quorate_connect "$quorate_host" "$quorate_port" 3) || quorate_untested=yes
		[ "$quorate_said" != open ] || return 0
	done
	quorate_peer=''
	[ -z "$quorate_untested" ] || return 0
	quorate_refuse "$node reaches no $quorate_what" "let $node and the $quorate_whom reach each other on these ports"
}

# HOST PORT…: the test behind --gone (S19), with the statuses of quorate_is_open. It speaks no protocol, because a member that
# rejects the client, or that waits for a quorum, may give no answer. At a loopback address, this node would test itself.
quorate_probe_host() (
	addresses=$(quorate_all_addresses "$1" 15 | grep -vE '^(127\.|::1$|0\.0\.0\.0$|::$)')
	shift
	quorate_any_open "$addresses" "$@"
)

# HOST PORT: succeeds if something accepts a connection there. 1: the port is closed, or the host is silent. 2: this node cannot test
# it. Silence does not prove that a host is off, so a recovery also needs --gone (S19). But a host that is off gives no other answer.
quorate_is_open() {
	quorate_any_open "$(quorate_all_addresses "$1" 2)" "$2"
}

# ADDRESSES PORT…: the same for all pairs at once. The addresses are numbers, so no time is spent on a name and taken for silence.
quorate_any_open() (
	addresses=$1
	shift
	results=$(
		for address in $addresses; do
			for port; do quorate_connect "$address" "$port" 3 || echo untested & done
		done
		wait
	)
	case $results in *open*) exit 0 ;; esac
	printf '%s\n' "$results" | grep -qvxE 'refused|no route to host|timed out' || exit 1
	exit 2
)

# HOST SECONDS: prints each of its addresses in numbers, from one lookup.
quorate_all_addresses() {
	case $1 in
	*:*) printf '%s\n' "$1" ;;
	*[!0-9.]*) timeout "$2" getent ahosts "$1" | sed -n 's/[[:space:]]\{1,\}STREAM.*//p' ;;
	*) printf '%s\n' "$1" ;;
	esac
}

# HOST PORT SECONDS: prints "open", "refused", or the error. Returns 2 if this node has no program to test with.
# shellcheck disable=SC2016
quorate_connect() {
	quorate_said=$(LC_ALL=C timeout "$3" bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" 2>&1)
	quorate_said=$?/$quorate_said
	# There is no bash, or it was built without /dev/tcp, as Flatcar's is.
	case $quorate_said in 127/* | *'No such file'*)
		quorate_said=$(LC_ALL=C timeout "$3" perl -MIO::Socket::IP \
			-e 'IO::Socket::IP->new(PeerHost => $ARGV[0], PeerPort => $ARGV[1]) or die "$@\n"' "$1" "$2" 2>&1)
		quorate_said=$?/$quorate_said
		;;
	esac
	case $quorate_said in
	0/*) echo open ;;
	124/*) echo 'timed out' ;;
	*'Connection refused'*) echo refused ;;
	# bash adds "Invalid argument" to these.
	*'Name or service not known'* | *'failure in name resolution'* | *'No address associated'*) echo 'unknown name' ;;
	*'No route to host'* | *'Network is unreachable'* | *'Invalid argument'*) echo 'no route to host' ;;
	*'Permission denied'*) echo prohibited ;;
	*) return 2 ;;
	esac
}

# HOST PORT SECONDS: the same for the endpoint of another node. At a loopback address, this node's own member would answer.
quorate_connect_remote() {
	case $(quorate_address "$1") in
	127.* | ::1) echo 'a loopback address' ;;
	*) quorate_connect "$@" ;;
	esac
}

# SECONDS CERT KEY OPTION…: replaces this shell with `openssl s_client`, which presents the whole chain in CERT, as the services do.
# Reads: quorate_chain (from quorate_find_chain).
quorate_exec_tls() {
	quorate_seconds=$1 quorate_cert=$2 quorate_key=$3
	shift 3
	quorate_find_chain "$quorate_cert"
	quorate_exec_timeout -k 1 "$quorate_seconds" openssl s_client "$@" -cert "$quorate_cert" -key "$quorate_key" \
		${quorate_chain:+-cert_chain "$quorate_chain"}
}

# CERT: sets quorate_chain to CERT if that file has several certificates. `-cert` sends only the first one, and `-cert_chain`
# (OpenSSL 1.0.2 and later) adds the others. It repeats the first one, which Go and Java accept.
quorate_find_chain() {
	quorate_chain='' quorate_begins=''
	[ -f "$1" ] && [ -r "$1" ] || return 0
	while read -r quorate_line; do
		# The first certificate only sets the second variable, so the result stays empty unless another one follows.
		case $quorate_line in *'BEGIN CERTIFICATE'*) quorate_chain=$quorate_begins quorate_begins=$1 ;; esac
	done <"$1"
}

# ADDRESS PORT: prints the address in numbers if a process listens there.
quorate_accepts() {
	quorate_ip=$(quorate_resolve "$1") && quorate_listens self "$quorate_ip" "$2" && printf '%s\n' "$quorate_ip"
}

# ADDRESS: prints it in numbers.
quorate_resolve() {
	case $1 in
	*:*) ;;
	*[!0-9.]*) set -- "$(timeout 2 getent ahosts "$1" | sed -n '1s/[[:space:]].*//p')" ;;
	esac
	[ -n "$1" ] && printf '%s\n' "$1"
}

# SECONDS PORT…: listens on each free port for at most SECONDS, and prints the process ids. Without a listener, a firewall that
# rejects connections looks like a port that nobody uses yet.
quorate_listen() {
	command -v systemd-socket-activate >/dev/null || return 0
	quorate_for=$1 quorate_free=''
	shift
	for quorate_one; do
		quorate_listening "$quorate_one" && continue
		quorate_free="$quorate_free $quorate_one"
		quorate_at=$quorate_one
		[ -e /proc/net/tcp6 ] || quorate_at=0.0.0.0:$quorate_one
		(cd / && quorate_exec_timeout "$quorate_for" systemd-socket-activate -a -l "$quorate_at" true) >/dev/null 2>&1 </dev/null &
		echo $!
	done
	for quorate_one in $quorate_free; do
		# A listener usually needs a few milliseconds, so the first pauses are short.
		for quorate_pause in 0.01 0.01 0.02 0.02 0.04 0.1 0.1 0.1 0.1; do quorate_listening "$quorate_one" && break || sleep "$quorate_pause"; done
	done
}

# PID…: stops the listeners, and waits until their ports are free.
quorate_unlisten() {
	for quorate_one; do
		quorate_process_mentions "$quorate_one" systemd-socket-activate && kill "$quorate_one"
	done
	for quorate_one; do
		for quorate_pause in 0.01 0.01 0.02 0.02 0.04 0.1 0.1 0.1 0.1; do
			quorate_process_mentions "$quorate_one" systemd-socket-activate || break
			sleep "$quorate_pause"
		done
	done
}

# HOST: prints its address in numbers, or nothing.
quorate_address() {
	quorate_resolve "$1" || :
}
