# Uses the node's own credentials. `kafka_site`, from security.ts, says where they are.
# shellcheck disable=SC2016,SC2154

# Fails if the credentials for the controller listener cannot be loaded.
kafka_credentials() {
	kafka_bash 7 '! secured "$kafka_listener" || python check "$kafka_listener"'
}

# Prints the name of this node's principal on the controller listener: its SASL user, or the subject of its certificate.
kafka_own_user() {
	kafka_bash 7 '! secured "$kafka_listener" || python user "$kafka_listener"'
}

# LEADER: fails unless the leader answers DescribeQuorum for this node's credentials.
kafka_can_log_in() {
	kafka_why=$(kafka_bash 20 '
		connect "$1"
		call "$describeQuorum"
		number $quorumError
		((number != notAuthorized)) || fail "the ACLs do not allow this node to describe the cluster"
	' "$1" 2>&1) || quorate_refuse "${kafka_why:-$1 gave no answer}" "correct the security settings of that node"
}

# CLUSTER NAME FIX ENDPOINT…: refuses a join unless each of these voters accepts this node, whose name is NAME.
kafka_needs_acceptance() (
	cluster=$1 name=$2 fix=$3
	shift 3
	for endpoint; do
		why=$(kafka_accepted_by "$endpoint" "$cluster" "$name" 2>&1) || quorate_refuse "$why" "$fix" || exit
	done
)

# ENDPOINT CLUSTER NAME [FIX]: fails unless that controller accepts a Fetch from this node. A request for a vote needs the same
# permission, ClusterAction.
kafka_accepted_by() {
	kafka_why=$(kafka_bash 10 '
		connect "$1"
		call "$fetchInEpochZero" "${2%.*}"
		succeeded $fetchError && exit
		((number != notAuthorized)) || fail "its authorizer does not allow ClusterAction"
		fail "it answered with error $number"
	' "$1" "$2" 2>&1) && return
	quorate_fail "$3 could not ask the controller at $1 for its vote: ${kafka_why:-it gave no answer}${4:+. To fix it: $4}"
}

# ENDPOINT: connects and logs in as this controller would. Exits with 1 if that is rejected, and with 2 if the peer gives no answer.
kafka_handshake() (
	endpoint=$1
	# With TLS 1.3, a client learns only from the first answer that its certificate was rejected.
	why=$(kafka_bash 4 'connect "$1"; call "$apiVersions"' "$endpoint" 2>&1) && exit
	printf '%s\n' "${why#cannot authenticate: }" >&2
	case $why in
	*python3* | *Quorate*) exit 2 ;;
	'cannot authenticate: '*) exit 1 ;;
	*) exit 2 ;;
	esac
)
