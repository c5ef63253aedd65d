# Sends commands to the cluster from a monitor's host. MONITORS is a list of the monitors' addresses.
#
# ELECTION is the number of the election that the manager saw when the rules permitted the change. After another election the
# quorum may be a different one, so the command is then not sent.

# MONITORS WORD…: sends a command to the cluster, with the key of a local monitor that is in the quorum. It times out after 8 s.
# The command `mon remove NAME [ELECTION [SECONDS]]` first checks that the whole quorum answers. It must time out before a new quorum
# forms, which the rules have not judged. With Ceph's defaults that takes 15 s; SECONDS is the limit for shorter leases.
# Reads: ceph_election (from ceph_in_quorum).
ceph_do() {
	ceph_do_monitors=$1 ceph_do_seconds=8
	shift
	for ceph_do_id in $(ceph_local_monitors); do
		ceph_in_quorum "$ceph_do_id" || continue
		if [ "$1 $2" = "mon remove" ]; then
			ceph_all_answer "$ceph_do_id" "$ceph_do_monitors" "removes the monitor $3" "${4:-$ceph_election}" || return
			ceph_do_seconds=${5:-8}
			set -- mon remove "$3"
		fi
		ceph_ask "$ceph_do_id" "$ceph_do_monitors" "$ceph_do_seconds" "$@"
		return
	done
	quorate_fail "the monitor here is in no quorum"
}

# Prints the names of the monitors that have an admin socket on this host.
ceph_local_monitors() {
	for ceph_local in /run/ceph/ceph-mon.*.asok; do
		[ -e "$ceph_local" ] || continue
		ceph_local=${ceph_local#/run/ceph/ceph-mon.}
		printf '%s\n' "${ceph_local%.asok}"
	done
}

# ID: succeeds if this local monitor is in a quorum. Sets ceph_election to the number of its last election.
ceph_in_quorum() {
	ceph_own_status=$(ceph_socket "$1" mon_status 2>/dev/null)
	ceph_election=$(printf '%s\n' "$ceph_own_status" | sed -nE 's/.*"election_epoch": *([0-9]+).*/\1/p')
	printf '%s\n' "$ceph_own_status" | grep -Eq '"state": *"(leader|peon)"'
}

# ID MONITORS ACTION ELECTION: writes "Quorate ACTION" to the cluster's log, and fails unless the quorum is still that of ELECTION.
# That write needs every monitor of the quorum, so it detects one that has just failed. A removal would not, because Ceph answers
# it before the commit. Returns 13 if the monitors reject the key.
# Reads: ceph_election (from ceph_in_quorum).
ceph_all_answer() {
	ceph_write_id=$1 ceph_write_monitors=$2 ceph_write_action=$3 ceph_write_election=$4
	ceph_ask "$ceph_write_id" "$ceph_write_monitors" 8 log "Quorate $ceph_write_action" >/dev/null
	case $? in
	0) ;;
	13) return 13 ;;
	*)
		quorate_fail "not all monitors of the quorum answer"
		return
		;;
	esac
	if ceph_in_quorum "$ceph_write_id" && [ "$ceph_election" = "$ceph_write_election" ]; then return 0; fi
	quorate_fail "the monitors have just elected a leader"
}

# ID MONITORS [ELECTION]: succeeds if the local monitor may stop now: it is in no quorum, or the whole quorum answers.
# Reads: ceph_election (from ceph_in_quorum).
ceph_is_spare() {
	ceph_spare_id=$1 ceph_spare_monitors=$2 ceph_spare_election=${3-}
	# In a later call of the step, the monitor has been restarted already.
	quorate_is_first_call || return 0
	ceph_in_quorum "$ceph_spare_id" || return 0
	ceph_all_answer "$ceph_spare_id" "$ceph_spare_monitors" "restarts the monitor $ceph_spare_id" "${ceph_spare_election:-$ceph_election}"
	case $? in
	0) ;;
	13) return 13 ;;
	*) quorate_fail "the others cannot spare $ceph_spare_id now" ;;
	esac
}

# MONITORS [GONE]: prints what a new monitor needs, a line each: the newest monitor map and the monitors' key in base64, and the
# number of the last election. The key is `-` if the cluster runs without cephx and has none. With GONE, it fails while that monitor
# is still in the quorum.
# Reads: ceph_election (from ceph_in_quorum); ceph_keyring (from ceph_ask); ceph_work (from ceph_work).
ceph_hand() (
	monitors=$1
	umask 077
	ceph_work || exit
	ceph_user || exit
	ceph_share map || exit
	ceph_await_election
	if [ $# -ge 2 ]; then
		ceph_require_quorum_without "$monitors" "$2" "$ceph_work/said" || exit
	fi

	# Only a quorum answers this command.
	if ! ceph_do "$monitors" mon getmap -o "$ceph_work/map" >"$ceph_work/said" 2>&1 || [ ! -s "$ceph_work/map" ]; then
		error=$(tail -n 1 "$ceph_work/said")
		quorate_fail "the monitors give no map: ${error:-they have not answered within 8 s}"
		exit 1
	fi
	base64 -w 0 "$ceph_work/map" || exit
	echo

	# The monitors have just answered this host, so they accept its key, or need none.
	if [ -s "$ceph_keyring" ]; then
		quorate_open "$ceph_keyring" && base64 -w 0 <&8 && echo || exit
	else
		echo -
	fi
	echo "$ceph_election"
)

# MONITORS GONE ERROR_FILE: fails unless a quorum without the monitor GONE answers. For some seconds after a monitor has failed, the
# others still report the previous quorum.
ceph_require_quorum_without() (
	monitors=$1 gone=$2 error_file=$3
	# The list looks like "a","b". It is empty if the query has failed.
	quorum=$(ceph_do "$monitors" quorum_status -f json 2>"$error_file" | sed -n 's/.*"quorum_names": *\[\([^]]*\)\].*/\1/p')
	if [ -z "$quorum" ]; then
		error=$(tail -n 1 "$error_file")
		quorate_fail "no quorum answers this host: ${error:-the monitors have not answered within 8 s}"
		exit
	fi
	case ,$quorum, in
	*,\""$gone"\",*) quorate_fail "the monitors have not noticed yet that $gone is gone" ;;
	esac
)
