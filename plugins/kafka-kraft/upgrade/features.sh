# Requests about the cluster's features and its registered controllers.
# shellcheck disable=SC2016,SC2154 # The quoted text is for bash.

# FILE: sleeps for three fetch timeouts, as FILE sets them, and three more seconds.
# A follower reports its directory id three fetch timeouts after it has found the leader. Until then the leader may have the id of
# a lost disk, and a conversion would give that one the vote. No request shows which ids it has.
kafka_wait_for_reports() {
	kafka_ms=$(kafka_lines_of "$1" controller.quorum.fetch.timeout.ms | tail -n 1 | tr -dc 0-9)
	sleep $((${kafka_ms:-2000} * 3 / 1000 + 3))
}

# ENDPOINT WHY FIX: refuses unless this node can connect there, as it connects to a controller.
# Reads: quorate_host, quorate_port (from quorate_endpoint).
kafka_reaches() {
	quorate_endpoint "$1"
	kafka_why=$(quorate_connect_remote "$quorate_host" "$quorate_port" 4)
	case $kafka_why in open | '') kafka_why=$(kafka_bash 7 'connect "$1"' "$1" 2>&1) && return ;; esac
	quorate_refuse "$2 (${kafka_why:-timed out})" "$3"
}

# LEADER: sets kraft.version=1.
kafka_make_dynamic() {
	kafka_change "$1" makeDynamic
}

# LEADER NODE_ID: deletes the registration of a controller that was removed.
kafka_unregister() {
	kafka_change "$1" unregisterController "$2"
}
