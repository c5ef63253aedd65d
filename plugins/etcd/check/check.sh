# etcd's part of the node check: reads its disk, and queries the member; see check.ts.

# ENDPOINTS SECONDS ARGUMENT…: runs etcdctl. It rejects a setting that is both a flag and a variable, and the node's credentials
# are variables. So everything is passed in variables, except the timeouts, which it reads only from flags. ETCDCTL_API lets
# etcdctl 3.3 answer too, so that Quorate can report that version.
# Reads: etcd_nobody (from etcd_learner).
etcd_ctl() (
	set -a
	etcd_credentials || exit
	[ -z "$etcd_nobody" ] || unset ETCDCTL_USER ETCDCTL_PASSWORD
	ETCDCTL_API=3 ETCDCTL_ENDPOINTS=$1
	# Go would collect garbage during the start, which costs a seventh of its CPU time.
	# shellcheck disable=SC2034
	GOGC=400
	# Before TLS is on, the node may not have these files yet.
	case $1 in *s://*) ;; http:*) unset ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY ;; esac
	unset ETCDCTL_WRITE_OUT ETCDCTL_HEX ETCDCTL_DIAL_TIMEOUT ETCDCTL_COMMAND_TIMEOUT
	seconds=$2 quorate_credentials='ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY'
	shift 2
	sv_exec $((seconds + 1)) etcdctl --dial-timeout="${seconds}s" --command-timeout="${seconds}s" "$@"
)

# ENDPOINT OTHERS SECONDS: prints the status of a learner, which accepts no login. 3.4 answers a client without a user. 3.5 needs
# a token from a voter, so each voter in OTHERS is then tried as a second endpoint.
etcd_learner() {
	said=$(etcd_nobody=yes && etcd_ctl "$1" "$3" endpoint status -w json) && printf '%s\n' "$said" && return
	for other in $2; do
		said=$(etcd_ctl "$1,$other" "$3" endpoint status -w json) && printf '%s\n' "$said" && return
	done
	return 1
}

# ENDPOINT OWN SECONDS: the same from another node, whose own member is a voter. With a password etcdctl 3.6 and later logs in
# at the learner itself, which refuses; so the status is then read over HTTP, with a token from the voter.
# Reads: asking (from ask).
etcd_far_learner() {
	etcd_learner "$@" && return
	grep -q 'not supported for learner' "$asking.err" &&
		said=$(etcd_gateway "${1%%,*}" '' "own=$2" "${2##*:}") && printf '[{"Status":%s}]\n' "$said"
}

# ADDRESS PORT URL ENVFILE BINARY PEERPORT PEERURL [VERSION]: asks the etcd of this node. VERSION is that of the config.
# Reads: asked (from ask); dir, unit (from the caller); etcd_client_crl, etcd_force, etcd_peer_crl (from etcd_effective).
# Reads: etcd_listed (from etcd_count_listed); pid (from etcd_nested); wal (from etcd_effective or etcd_from_config).
etcd_look() {
	etcd_nested
	if [ -n "$pid" ]; then
		ask told 0 etcd_told_both "$4" "$pid"
	else
		ask_beside version 0 etcd_version 3 "$5"
		# Another listener would block the start of etcd, and may be an earlier instance of it (S1).
		ask_beside taken 0 quorate_listening "$2" "$6"
	fi
	if [ -n "$pid" ] && [ "$asked" = 0 ]; then
		: >env.err
		echo 0 >env.code
	else
		# Print etcd's variables and DAEMON_ARGS, with the lines that a final backslash continues.
		ask env 0 sed -n -e '/^[[:space:]]*\(ETCD_\|DAEMON_ARGS=\)/{:a' -e '/\\$/{$!{N;ba' -e '}}' -e 'p}' -- "$4"
		if [ -n "$pid" ]; then ask told 0 etcd_told_process "$pid"; else ask told 0 etcd_told_unit "$unit"; fi
	fi
	etcd_config=''
	etcd_effective <told.out
	if [ -n "$etcd_config" ]; then
		etcd_from_config
	else
		case $etcd_force in '' | false) ;; *) ask forced 0 etcd_forced "$unit" ;; esac
	fi
	case $used in
	'' | "$dir") ;;
	/*) used=$(readlink -m -- "$used") ;;
	*) [ -z "$pid" ] || used=$(readlink -m -- "/proc/$pid/cwd/$used") ;;
	esac
	tell used "$used"
	# See sample.ts.
	[ -n "$pid" ] || [ -s latch.out ] || ask unused-sample 0 quorate_is_unused_sample etcd "$4" "$used"
	etcd_check_crl "$etcd_peer_crl" "$etcd_client_crl"
	ask disk 0 etcd_disk_id "$dir" "$wal"
	answered='' etcd_led='' etcd_serves=yes etcd_is_unasked=''
	[ -z "$pid" ] || etcd_answers "$@"
	[ -n "$etcd_led" ] || etcd_without_leader
	if [ -n "$pid" ] && [ -z "$etcd_is_unasked" ]; then
		[ "$etcd_led$etcd_serves" = yesyes ] || look_errors
		[ -n "$answered" ] || ask election 0 etcd_election_age
	fi
	etcd_count_listed "$1"
	[ "$etcd_listed" != one ] || etcd_check_alone
	# A flag or a variable of the process may be gone from the unit by now. That matters before an upgrade or a repair.
	if [ -n "$pid" ] && { [ -z "$etcd_led" ] || [ -n "${8-}" ] || [ ! "/proc/$pid/exe" -ef "$5" ]; } && etcd_beyond_file; then
		ask next 0 etcd_told_unit "$unit"
	fi
	# Ask the binary for its version, unless the member runs that same file and has reported it.
	[ -z "$pid" ] || { [ -n "$answered" ] && [ "/proc/$pid/exe" -ef "$5" ]; } || ask version 0 etcd_version 3 "$5"
	# An upgrade leaves these files beside the binary: the former binary, and a mark that the new one works, or has failed.
	if [ -e "$5.quorate-former" ]; then
		ask former 0 etcd_version 3 "$5.quorate-former"
		[ -e "$5.quorate-works" ] || etcd_unproven "$pid" "$5.quorate-former"
	fi
	[ ! -e "$5.quorate-failed" ] || ask failed 0 quorate_read "$5.quorate-failed"
}

# [ADDRESS]: sets etcd_listed to how many members the process has listed: none, one or several. If none of them has ADDRESS, the
# check also reads the addresses of the host (settings/missing_address.ts).
etcd_count_listed() {
	etcd_listed=none
	for etcd_list in gateway.out members.out; do
		[ ! -e "$etcd_list" ] || while read -r line; do
			case $line in *peerURLs*peerURLs*) etcd_listed=several ;; *peerURLs*) etcd_listed=one ;; *) continue ;; esac
			case $line in *"//${1-}:"* | *"//[${1-}]:"*) ;; *) [ $# = 0 ] || look_unconfigured=yes ;; esac
		done <"$etcd_list"
	done
}

# A member that lists no other may have started on an empty disk, with its former ids (S3). Sets etcd_db to the database that the
# process has open, and reads that: the data directory may have been moved since, or a disk may have been mounted over it.
# Reads: pid (from etcd_nested).
etcd_check_alone() {
	# shellcheck disable=SC2012 # The names are numbers.
	etcd_db=/proc/$pid/fd/$(ls -l "/proc/$pid/fd" | sed -n 's|.* \([0-9]*\) -> /.*/db\( (deleted)\)\{0,1\}$|\1|;T;p;q')
	# An ordinary cluster of one does not need the answer, and should not pay for retries.
	if grep -qs '^voters=[^,]*$' latch.out; then etcd_tries=1; else etcd_tries=5; fi
	ask alone 0 etcd_was_always_alone "$etcd_db" "$etcd_tries"
}

# FILE: prints the index and the revision of a database in use, if it has applied so few entries that it may never have had a leader.
etcd_first_position() (
	commits=$(etcd_database_commits "$1") && index=$(etcd_database_bucket "$1" meta consistent_index) || exit 2
	case $index in [0-9]) ;; *) exit 1 ;; esac
	revision=$(etcd_database_revision "$1") && [ "$(etcd_database_commits "$1")" = "$commits" ] || exit 2
	echo "$index $revision"
)

# What explains a member that is stopped or has no leader: changed addresses (settings/address_change.ts), and the end of its own log file.
# Reads: dir (from the caller); etcd_log (from etcd_effective); pid (from etcd_nested).
etcd_without_leader() {
	ask addresses 0 etcd_addresses
	[ ! -s "$dir/member/snap/db" ] || ask_beside recorded 0 etcd_disk_members "$dir"
	# A running etcd reuses the pages of its database during a read.
	if [ -z "$pid" ] && [ -s "$dir/member/snap/db" ]; then
		ask_beside stored-revision 0 etcd_database_revision "$dir/member/snap/db"
		ask stored-index 0 etcd_database_bucket "$dir/member/snap/db" meta consistent_index
	elif [ -s "$dir/member/snap/db" ]; then
		ask first-position 0 etcd_first_position "$dir/member/snap/db"
	fi
	case $pid:$etcd_log in :/dev/*) ;; :/*) ask logged 0 etcd_last_line "$etcd_log" ;; esac
}

# FILE: the settings name it, so the service's user reads it.
# Reads: quorate_become (from quorate_user_for or quorate_unit_user).
etcd_last_line() (
	quorate_service_user "$1"
	# shellcheck disable=SC2086
	quorate_exec_timeout -k 1 1 $quorate_become tail -n 1 -- "$1"
)

# Tells of another etcd whose data lies inside this member's directory; what it runs with says nothing of this member.
# Reads: cgroup, dir, process (from the caller).
etcd_nested() {
	for inner in "$dir"/*/member/snap; do
		[ -d "$inner" ] || continue
		inner=${inner%/member/snap}
		for other in $(quorate_pids "$process" '' "$inner" none); do
			# Skip a process in a container, and the unit's own: if that uses this directory, the config names the wrong one.
			[ "/proc/$other/root" -ef / ] && ! grep -qsF -- ":${cgroup:-none}" "/proc/$other/cgroup" || continue
			tell nested "$inner"
			[ "$other" != "$pid" ] || pid=''
		done
	done
}

# PID FORMER: for how many seconds the member has run with its new program. Before its restart it runs the former one.
etcd_unproven() {
	[ -n "$1" ] || { tell age 0; return; }
	[ "/proc/$1/exe" -ef "$2" ] || cmp -s -- "/proc/$1/exe" "$2" || ask age 0 quorate_age "$1"
}

# With the arguments of etcd_look: queries the running member. A healthy one answers everything over HTTP, which needs only one
# process. If that fails for any reason, the answers of etcdctl count instead.
# Reads: asked (from ask); etcd_advertised (from etcd_effective); etcd_cluster (from etcd_find_voters).
# Reads: etcd_endpoint (from etcd_listens or etcd_listens_elsewhere).
etcd_answers() {
	etcd_listens "$@"
	[ "${etcd_endpoint#*:}" = "${3#*:}" ] || etcd_report_mismatch "$@"
	cluster='' member=''
	read -r cluster member _ <disk.out
	if etcd_awaits_first_leader; then return; fi
	ask gateway 0 etcd_gateway "$etcd_endpoint" "$cluster $member" '' "$2"
	if [ "$asked" != 0 ] && etcd_listens_elsewhere; then
		ask gateway 0 etcd_gateway "$etcd_endpoint" "$cluster $member" '' "$2"
	fi
	if [ "$asked" != 0 ] && read -r line <gateway.err && [ "$line" = 'a learner needs the token of a voter' ]; then
		etcd_find_voters "$7"
		ask gateway 0 etcd_gateway "$etcd_endpoint" "$cluster $member" "$etcd_cluster" "$2"
	fi
	if [ "$asked" = 0 ]; then answered=yes etcd_led=yes; else etcd_asked "$@"; fi
	[ -n "$answered" ] || ask metrics 0 etcd_leader_metrics
	case ,$etcd_advertised, in ,, | *",$3,"*) ;; *) [ "$answered$etcd_endpoint" != "yes$3" ] || etcd_check_advertised ;; esac
}

# For a member that has answered at the node's address, but advertises other client URLs: reports if none of them leads to this host,
# apart from loopback. A member that listens on all addresses keeps serving after its host has got a new address or name.
# Reads: etcd_advertised (from etcd_effective).
etcd_check_advertised() {
	for etcd_url in $(printf '%s\n' "$etcd_advertised" | tr , ' '); do
		case $etcd_url in *//localhost:* | *//127.* | *'//[::1]:'*) continue ;; esac
		! etcd_leads_here "$etcd_url" || return 0
	done
	tell advertises-elsewhere yes
}

# Succeeds if a check that does not wait for elections has nothing to ask: etcd answers no client until it has had a leader, so each
# query would only time out. systemd still waits for that, and the log shows a recent election, and no leader after it.
# Reads: look_awaits_election (from src/node/check.ts); asked (from ask).
etcd_awaits_first_leader() {
	[ "${look_awaits_election-}" = no ] || return
	grep -qx ActiveState=activating unit.out || return
	look_errors
	ask election 0 etcd_election_age
	[ "$asked" = 0 ] && read -r line <election.out && [ "$line" -le 6 ] || return
	tell port ''
	etcd_is_unasked=yes
}

# ADDRESS PORT URL: reports that the member's settings lack this address or this port. It may serve clients in another network
# than its peers, and a name may stand for any address.
# Reads: etcd_endpoint (from etcd_listens or etcd_listens_elsewhere); etcd_peer_urls, etcd_urls (from etcd_effective).
etcd_report_mismatch() {
	case $etcd_urls, in
	,) return ;;
	*":$2"[,/]*) case $1@$etcd_peer_urls in *[!0-9.]*@* | *@ | *"//$1:"* | *"//"[!1-9]*) return ;; esac ;;
	esac
	# shellcheck disable=SC2034 # The address may be that of another member.
	look_unconfigured=yes
	tell configured-endpoint "${etcd_endpoint#*//} ${3#*//}"
}

# Prints the member's id, and whether it has a leader (leader.ts). A separate port for metrics also answers before the first election.
# The request has no secret, and the id shows who has answered, so the server's certificate is not verified.
# Reads: etcd_endpoint (from etcd_listens or etcd_listens_elsewhere); etcd_metrics_urls, etcd_urls (from etcd_effective).
# Reads: etcd_talk (from plugins/etcd/check/check.ts); pid (from etcd_nested).
etcd_leader_metrics() (
	set -a
	etcd_credentials
	case $etcd_urls in *"${etcd_endpoint%%:*}:"* | '') url=$etcd_endpoint ;; *) url=${etcd_urls%%:*}:${etcd_endpoint#*:} ;; esac
	[ -z "$etcd_metrics_urls" ] || [ ! "/proc/$pid/ns/net" -ef /proc/self/ns/net ] || url=${etcd_metrics_urls%%,*} etcd_http_urls=''
	export etcd_http_urls etcd_whitelist
	[ -r "${ETCDCTL_CERT-}" ] || ETCDCTL_CERT=''
	ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true
	quorate_find_chain "$ETCDCTL_CERT"
	quorate_exec_timeout -k 1 1.5 bash -c "$etcd_talk" - "$url" metrics
)

# After look_errors: prints the seconds since the process started an election. It fails if the log names a leader after that.
etcd_election_age() (
	time=$(grep -hE 'is starting a new election|(elected|changed|became) leader' running-log.out running-files.out |
		sed -nE '$!d;/new election/!d;s/.*"ts":"([^"]+)".*/\1/p;t;s/^(raft)?([0-9/-]{10}[ T][0-9:.Z+-]+).*/\2/p')
	[ -n "$time" ] && time=$(date -d "$time" +%s) && echo $(($(date +%s) - time))
)

# PEERURL: sets etcd_cluster to the voters, as this node's own member lists them at its peer URL, which needs no password. The
# initial cluster is only the fallback: a unit or a config file may list members that are long gone, or the member alone.
etcd_find_voters() {
	[ -e voters.code ] || ask voters 0 etcd_voters "$1"
	if read -r line <voters.out; then etcd_cluster=$line; fi
}

# PEERURL
# Reads: etcd_talk (from plugins/etcd/check/check.ts).
etcd_voters() (
	set -a
	etcd_peer_credentials
	quorate_find_chain "${ETCDCTL_CERT-}"
	quorate_exec_timeout -k 1 1 bash -c "$etcd_talk" - "$1" voters
)

# The credentials name a user.
etcd_has_user() (
	etcd_credentials && [ -n "$ETCDCTL_USER" ]
)

# URL IDS CLUSTER PORT: see gateway.ts. Credentials go by the environment, which nobody else can read.
# Reads: etcd_talk (from plugins/etcd/check/check.ts).
etcd_gateway() (
	set -a
	etcd_credentials || exit
	export etcd_http_urls etcd_whitelist
	quorate_find_chain "${ETCDCTL_CERT-}"
	# With CLUSTER there are three connections, and a voter hashes the password.
	[ -n "${3-}" ] && seconds=4 || seconds=2
	quorate_exec_timeout -k 1 "$seconds" bash -c "$etcd_talk" - "$@"
)

# A learner is not asked what it does not serve: etcdctl would try again some 40 times a second until its deadline.
# Without a majority etcdctl 3.5 waits for the member list to its deadline; 3.4 gives the local one at once.
# Reads: answered, status (from etcd_status); asked (from ask); etcd_cluster (from etcd_find_voters).
# Reads: etcd_endpoint (from etcd_listens or etcd_listens_elsewhere); look_awaits_election (from src/node/check.ts).
etcd_asked() {
	port=${etcd_endpoint##*:} port=${port%%/*}
	ask port 0 quorate_listening "$port"
	[ "$asked" = 0 ] || return
	etcd_status etcd_ctl "$etcd_endpoint" 2 endpoint status -w json
	if [ -z "$answered" ] && grep -q 'not supported for learner' status.err; then
		etcd_find_voters "$7"
		# Turn the list into the other members' client URLs. "=URL" is one already; in "NAME=PEERURL" the port is replaced.
		others=$(printf '%s\n' "$etcd_cluster" | tr , '\n' | sed "s/^=//;t;s/^[^=]*=//;s/:[0-9]*\$/:$2/" | grep -vxF -- "$3")
		etcd_status etcd_learner "$etcd_endpoint" "$others" 2
	fi
	[ -n "$answered" ] || return
	ask user 0 etcd_has_user
	case $status in *'"leader":'[1-9]*) etcd_led=yes ;; esac
	case $status in *'"isLearner":true'*) return ;; esac
	if [ -z "$etcd_led" ] && [ "${look_awaits_election-}" = no ]; then
		etcd_serves=
		case $status in *'"version":"3.4.'*) set -- ;; *) set -- --command-timeout=200ms ;; esac
		ask members 0 etcd_ctl "$etcd_endpoint" 1 member list -w json "$@"
		return
	fi
	# The write before the read, as in gateway.sh.
	[ -z "$etcd_led" ] || ask written 0 etcd_ctl "$etcd_endpoint" 1 alarm list
	ask get 0 etcd_ctl "$etcd_endpoint" 2 get quorate --keys-only -w json
	code=$asked
	[ "$code" = 0 ] || etcd_serves=
	[ "$code" != 0 ] && seconds=1 || seconds=2
	ask members 0 etcd_ctl "$etcd_endpoint" "$seconds" member list -w json
	# A leader may have been elected while the read waited for it.
	case $code/$status in 0/*'"leader":'*) ;; 0/*) etcd_status etcd_ctl "$etcd_endpoint" 2 endpoint status -w json ;; esac
}

# COMMAND…: asks for the member's status with this command. On success, sets status to its output, and answered to yes.
# Reads: asked (from ask).
etcd_status() {
	ask status 0 "$@"
	status='' answered=''
	[ "$asked" != 0 ] || { read -r status <status.out; answered=yes; }
}
