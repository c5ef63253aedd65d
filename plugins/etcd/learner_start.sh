# Starts a new learner without the wait for etcd's publish timeout; see learner_start.ts.

# UNIT DIR CLIENT: quorate_start. A learner that has loaded the leader's snapshot, and only waits for that timeout, is started again.
# CLIENT is etcdctl for one voter.
# Reads: quorate_waited (from src/engine/steps/step_context.ts).
etcd_start_learner() {
	# A learner that has a log already was started before, and what its files show may be old.
	[ "${quorate_waited:-0}" -eq 0 ] && [ ! -e "$2/member" ] || { quorate_start "$1"; return; }
	quorate_start "$1" &
	etcd_starting=$!
	etcd_awaits_timeout "$1" "$2" "$etcd_starting" && etcd_is_learner "$2" "$3" || { wait "$etcd_starting"; return; }
	kill "$etcd_starting" 2>/dev/null
	wait "$etcd_starting" 2>/dev/null
	echo "note: restarting $1 to skip etcd's publish timeout; a voter has just confirmed that this member is a learner"
	sv_stop "$1" 30 && etcd_start_itself "$1"
}

# DIR CLIENT: the cluster lists the member of this data as a learner now. An operator may have promoted it since the last check.
# etcd 3.4 lists its members from local state, so a linearizable read comes first (S2).
etcd_is_learner() (
	exec 2>/dev/null
	# The disk has the member id in hexadecimal, and the JSON list in decimal.
	ids=$(etcd_disk_id "$1") && member=${ids#* } && id=$(printf %u "0x${member%% *}") || exit
	etcd_client "$2" get quorate --keys-only --command-timeout=1s >/dev/null &&
		list=$(etcd_client "$2" member list -w json --command-timeout=1s) || exit
	# Cut this member's entry out of the list: the text from its id up to the next id.
	entry=${list#*\{\"ID\":"$id",}
	[ "$entry" != "$list" ] && case ${entry%%\{\"ID\":*} in *'"isLearner":true'*) ;; *) false ;; esac
)

# UNIT DIR PID: succeeds if a restart is faster than the wait. Fails as soon as PID, which waits for the start, has exited.
# Times are hundredths of a second.
etcd_awaits_timeout() (
	# The uptime without its decimal point, and without leading zeros, which would make it octal.
	etcd_now() { read -r now _ </proc/uptime && now=${now%.*}${now#*.} && now=${now#"${now%%[1-9]*}"}; }
	etcd_now || exit
	# With default settings, etcd repeats its request after 7 s.
	timeout=$((now + 700)) received='' loaded='' pid=''
	while sleep 0.05 && kill -0 "$3" 2>/dev/null && etcd_now && [ "$now" -lt "$timeout" ]; do
		if [ -z "$received" ]; then
			etcd_has_snapshot "$2" || continue
			received=$now pid=$(quorate_pids etcd "$1" "$2" | head -n 1)
		fi
		# The snapshot has replaced the first, empty database, which etcd closes when it has loaded the new one.
		[ -n "$loaded" ] || { grep -qs '/snap/db (deleted)$' "/proc/${pid:-none}/maps"; [ $? = 1 ] && loaded=$now; } || continue
		# A learner whose request comes after the snapshot is ready within about 0.1 s.
		[ $((now - loaded)) -ge 30 ] || continue
		# A restart takes as long as loading the database did, and is allowed 1.5 s more. It must end before the timeout.
		[ $((now + loaded - received + 150)) -lt "$timeout" ] && [ "$(sv_state "$1")" = activating ]
		exit
	done
	exit 1
)

# DIR: a snapshot is in place. etcd renames the received `.snap.db` only after it has synced the `.snap` file and its log.
etcd_has_snapshot() {
	set -- "$1" "$1"/member/snap/*.snap
	[ -e "$2" ] || return
	set -- "$1"/member/snap/*.snap.db
	[ ! -e "$1" ]
}
