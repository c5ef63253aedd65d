# Lets the check wait for an election. The check of a server without a leader reads its logs, and is repeated until the election has
# ended. That work competes with the election, during which no client can write.

# HOST PORT ELECTIONPORT: after zk_check_server, waits up to 2 s for the server to serve again. It returns 1 if it has not waited.
# Reads: look_awaits_election (from src/node/check.ts).
zk_await_election() (
	[ "${look_awaits_election-}" != no ] && zk_has_just_stopped_serving || exit 1
	# Without a majority of running servers, the repair is urgent. Each pair of them keeps one connection to an election port, in
	# either direction. The state 01 is "established". This count may include observers and lost hosts, so it only decides whether
	# to wait, and is no evidence of a quorum.
	peers=$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep -cE ":$(printf %04X "$3")( [0-9A-F:]+)? 01 ")
	[ $((2 * (peers + 1))) -gt "$(grep -vc :observer list.out)" ] || exit 1

	# /proc/uptime has two decimal places, so the deadline counts hundredths of a second.
	read -r now _ </proc/uptime
	deadline=$((${now%.*}${now#*.} + 200))
	while sleep 0.1 && read -r now _ </proc/uptime && [ "${now%.*}${now#*.}" -lt "$deadline" ]; do
		case $(zk_word "$1" "$2" srvr) in *'not currently serving'*) ;; *) break ;; esac
	done
)

# The server does not serve, but has written its log within two seconds. A lasting fault must not make every check wait, because the
# facts of the other nodes expire meanwhile.
# Reads: pid (from look_process); zk_open (from zk_open_log).
zk_has_just_stopped_serving() {
	grep -q 'not currently serving' srvr.out || return
	# A leader with leaderServes=no writes its log and never serves, and its check is too slow to be made twice. If the setting is
	# elsewhere, its followers show it: zk_find_follower returns 1 only if none of them serves or is silent.
	! grep -qsE 'leaderServes[[:blank:]=:]+no' config.out && ! quorate_process_mentions "$pid" leaderServes=no || return
	[ ! -e follower.code ] || grep -qx 1 follower.code || return
	case $(zk_file_age "$zk_open") in [012]) ;; *) return 1 ;; esac
}
