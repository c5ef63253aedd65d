# shellcheck shell=sh
# Tests TCP connections between nodes (S28).

# HOST PORT SECONDS: prints "open", "refused", or the error. Returns 2 if this node has no program to test with.
quorate_connect() {
	if command -v bash >/dev/null; then
		# shellcheck disable=SC2016
		quorate_said=$(LC_ALL=C timeout "$3" bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" 2>&1)
	elif command -v perl >/dev/null; then
		# shellcheck disable=SC2016
		quorate_said=$(LC_ALL=C timeout "$3" perl -MIO::Socket::IP \
			-e 'IO::Socket::IP->new(PeerHost => $ARGV[0], PeerPort => $ARGV[1]) or die "$@\n"' "$1" "$2" 2>&1)
	else
		return 2
	fi
	case $?/$quorate_said in
	0/*) echo open ;;
	124/*) echo 'timed out' ;;
	*'Connection refused'*) echo refused ;;
	*'No route to host'* | *'Network is unreachable'* | *'Invalid argument'*) echo 'no route to host' ;;
	*'Permission denied'*) echo prohibited ;;
	*'Name or service not known'*) echo 'unknown name' ;;
	*) return 2 ;;
	esac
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
		for _ in 1 2 3 4 5 6 7 8 9 10; do quorate_listening "$quorate_one" && break || sleep 0.05; done
	done
}

# PID…: stops the listeners, and waits until their ports are free.
quorate_unlisten() {
	for quorate_one; do
		grep -qsa systemd-socket-activate "/proc/$quorate_one/cmdline" && kill "$quorate_one"
	done
	for quorate_one; do
		for _ in 1 2 3 4 5 6 7 8 9 10; do
			grep -qsa systemd-socket-activate "/proc/$quorate_one/cmdline" || break
			sleep 0.05
		done
	done
}
