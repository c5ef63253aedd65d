# Lets the check wait for an election. The check of a server without a leader reads its logs, and would be repeated until the election
# has ended. That work competes with the election, during which no client can write.

# HOST PORT ELECTIONPORT: after zk_check_server, waits up to 2 s until the server serves. 1: it has not waited, because no election
# is about to end. That holds for a server that has logged nothing since its start, and for one that reaches no majority.
# Reads: look_awaits_election (from src/node/check.ts).
zk_await_election() (
	[ "${look_awaits_election-}" != no ] && [ -s used.out ] && grep -q 'not currently serving' srvr.out || exit 1
	# Each pair of running servers keeps one connection to an election port, in either direction. The state 01 is "established".
	peers=$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep -cE ":$(printf %04X "$3")( [0-9A-F:]+)? 01 ")
	[ $((2 * (peers + 1))) -gt "$(grep -vc :observer list.out)" ] || exit 1

	# /proc/uptime has two decimal places, so the deadline counts hundredths of a second.
	read -r now _ </proc/uptime
	deadline=$((${now%.*}${now#*.} + 200))
	while sleep 0.1 && read -r now _ </proc/uptime && [ "${now%.*}${now#*.}" -lt "$deadline" ]; do
		case $(zk_word "$1" "$2" srvr) in *'not currently serving'*) ;; *) break ;; esac
	done
)
