# The exchanges with controllers. The variables in camel case are the messages of wire/requests.ts and the fields of wire/positions.ts.
# shellcheck disable=SC2016 # The quoted text is for bash.

# SECONDS SCRIPT ARGUMENT…: `kafka_bash` with two more functions:
#   describe   calls DescribeQuorum, and fails unless the leader has answered
#   voters     reads that answer: sets $ends to the log ends by node id, and $newest to the highest
kafka_with_quorum() {
	kafka_seconds=$1 kafka_script=$2
	shift 2
	kafka_bash "$kafka_seconds" '
		describe() { call "$describeQuorum" && succeeded $quorumError && succeeded $partitionError; }
		voters() {
			local i count id
			ends=() newest=0
			number $votersPlusOne && count=$((number - 1))
			for ((i = 0; i < count; i++)); do
				number $firstVoterId $((i * voterBytes)) && id=$number
				number $firstVoterLogEnd $((i * voterBytes))
				ends[id]=$number newest=$((number > newest ? number : newest))
			done
		}
	'"$kafka_script" "$@"
}

# HOST:PORT CLUSTER TRIES MEMBER…: prints up to five answers, a line each, which check/answers.ts and upgrade/features.ts decode.
#
# 1. Fetch v17 to this controller, in epoch 0. Every controller rejects that, and names the leader that it knows.
# 2. DescribeQuorum v2 to that leader; no other controller answers it.
# 3. The same again, as soon as a newer record is committed and has reached each MEMBER, or after TRIES pauses. An idle leader appends
#    a record every 500 ms.
# 4. If the first MEMBER leads: ApiVersions v4, and DescribeCluster v1 for controllers. A connection of their own would double the
#    cost of TLS.
#
# The fields that are read here only decide whom to ask and how long to wait. No conclusion is drawn from them.
# If kafka_leader_to is exported, that file gets the endpoint of the leader.
# If kafka_settings_request is exported, this controller gets it after the first answer, and the file .described gets its answer.
# If kafka_is_urgent is exported, the leader is asked four times in each pause.
# In the script, `read -t` on the idle connection is a pause that starts no process.
kafka_quorum() {
	kafka_with_quorum 7 '
		reached() {
			number $highWatermark
			((number > end)) || return
			for member; do
				encode "$logEndOfMember" "$member" "${member%%:*}"
				[[ $answer =~ $encoded ]] && ((16#${BASH_REMATCH[2]} > end)) || return
			done
		}
		connect "$1"
		call "$fetchInEpochZero" "${2%.*}"
		echo "$answer"
		if [[ $kafka_settings_request ]]; then
			fetched=$answer
			call "$kafka_settings_request" "${4%%:*}"
			echo "$answer" >.described
			answer=$fetched
		fi
		has $leaderEndpoint || exit 0
		string $leaderHost
		number $leaderPortAfterHost $after
		[[ ! $kafka_leader_to ]] || echo "$string:$number" >"$kafka_leader_to"
		[[ $string:$number = "$1" ]] || connect "$string:$number"
		describe || { echo "$answer"; exit 0; }
		echo "$answer"
		number $leaderId
		leader=$number tries=$3
		shift 3
		voters
		end=$newest pause=0.26
		[[ ! $kafka_is_urgent ]] || pause=0.065 tries=$((tries * 4))
		while ((tries--)); do
			read -r -t $pause -u 3
			describe && ! reached "$@" || break
		done
		echo "$answer"
		[[ $leader = "${1%%:*}" ]] || exit 0
		call "$apiVersions" && echo "$answer"
		call "$describeControllers" && echo "$answer"
	' "$@"
}

# LEADER NAME VALUE…: sends the request of that name, and fails with Kafka's error. After error 7, a timeout, it may still take effect.
kafka_change() {
	kafka_bash 20 '
		connect "$1"
		call "${!2}" "${@:3}"
		has $changeError || fail "the answer of $peer is incomplete"
		succeeded $changeError && exit
		error=$number
		string $changeErrorText
		fail "the leader at $peer answered with error $error${string:+: $string}"
	' "$@"
}

# LEADER CLUSTER MEMBER LISTENER HOST PORT: makes an observer a voter. Kafka gets CLUSTER without the `.EPOCH` of a recovery.
kafka_add_voter() {
	kafka_change "$1" addRaftVoter "${2%.*}" "$3" "$4" "$5" "$6"
}

# LEADER MEMBER: fails unless a majority of the other voters gets a new record within 2 s. The facts of the rules may be 2 s old.
kafka_others_follow() {
	kafka_with_quorum 7 '
		connect "$1"
		describe || fail "$peer does not lead"
		voters
		end=$newest
		for _ in {1..20}; do
			read -r -t 0.1 -u 3
			describe || break
			voters
			unset "ends[${2%%:*}]"
			following=0
			for one in "${ends[@]}"; do following=$((following + (one > end))); done
			((2 * following <= ${#ends[@]})) || exit 0
		done
		fail "the other voters would have no quorum without $2, so nothing was changed"
	' "$@"
}

# LEADER CLUSTER MEMBER: removes a voter. Kafka does not check that the remaining voters have a quorum.
kafka_remove_voter() {
	kafka_change "$1" removeRaftVoter "${2%.*}" "$3"
}
