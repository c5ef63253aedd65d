# The tests before an unattended rebuild of a controller; see damage.ts.

# HOME LISTENER FATAL DAMAGE: starts Kafka on a copy of the data. FATAL and DAMAGE are patterns for its output.
# Returns 3 if meta.properties has no ids, or if Kafka finds a copy of the data damaged.
# Reads: dir, unit (from the caller); kafka_java (from kafka_tool_user).
kafka_test_data() {
	kafka_member=$(kafka_disk_id "$dir") || { [ $? = 3 ] && return 3; return 2; }
	kafka_member=${kafka_member#* }
	kafka_start=$(kafka_find_tool "$1" kafka-server-start) && quorate_test_copy kafka_data_files 65536 || return 2
	# Descriptor 6 is the folder of the test. Kafka runs in its subfolder data, and finds that as /proc/self/cwd.
	printf '%s\n' process.roles=controller "node.id=${kafka_member%%:*}" "listeners=$2://127.0.0.1:9093" "controller.listener.names=$2" \
		"listener.security.protocol.map=$2:PLAINTEXT" controller.quorum.bootstrap.servers=127.0.0.1:9094 \
		log.dirs=/proc/self/cwd/log >/proc/self/fd/6/data/properties || return
	kafka_tool_user "$unit" "$1"
	quorate_test_run kafka_test_listens "$3" "$4" "$(kafka_memory_option "$dir")" env ${kafka_java:+"JAVA_HOME=$kafka_java"} \
		LOG_DIR=/proc/self/cwd KAFKA_HEAP_OPTS="$(kafka_copy_heap "$unit" "$dir")" "$kafka_start" /proc/self/cwd/properties
}

# UNIT DIR: prints the flag for the heap of a temporary controller: that of the member, and at least half of the memory.
kafka_copy_heap() {
	quorate_java_heap -XX:MaxRAMPercentage=50 "$(kafka_start_text "$1")" "$(quorate_java_process_words "$1" "$2")"
}

# DIR: prints the runner's option for the memory. A controller holds its newest snapshot, whose name sorts last.
kafka_memory_option() (
	for newest in "$1"/__cluster_metadata-0/*.checkpoint; do :; done
	# In KiB: 128 MiB, plus the size of that snapshot.
	echo "--memory=$((131072 + $(quorate_used_kib "$newest")))"
)

# Prints the files that a controller reads at its start, for quorate_test_copy.
# Reads: dir (from the caller).
kafka_data_files() {
	printf 'log %s\n' "$dir/meta.properties" "$dir/bootstrap.checkpoint"
	printf 'log/__cluster_metadata-0 %s\n' "$dir"/__cluster_metadata-0/*
}

# PID: succeeds if the temporary controller listens, which it does when it has opened its log.
kafka_test_listens() {
	quorate_listens "$1" '' 9093
}

# HOME FILE HOST PORT: the unit starts Kafka once, as an observer of a cluster that does not exist.
# Reads: quorate_cannot (from quorate_trial_tells or quorate_can_bind); service, unit (from the caller).
# Reads: trial_dir (from quorate_trial); trial_why (from quorate_can_try).
kafka_starts_empty() {
	called=Kafka file='' preflight_fill=kafka_preflight_data
	quorate_unit_show && quorate_unit_fits && quorate_trial || return
	quorate_can_try || { quorate_warn "$unit cannot be tested: ${quorate_cannot:-$trial_why}"; return; }
	kafka_format "$service.test" "$unit" "$1" "$2" quorate-empty-start '' controller.quorum.voters= && quorate_trial_files &&
		# Java does not start if it cannot write its log. A later file overrides the unit's variables.
		echo LOG_DIR=/tmp >"$trial_dir/env" && quorate_trial_unit "RuntimeMaxSec=120
EnvironmentFile=$trial_dir/env" "$3" && quorate_preflight_listens "$4"
}

# Fills the empty data directory of that test with the result of kafka_format.
# Reads: service (from the caller).
kafka_preflight_data() {
	set -- "/run/quorate-format-$service.test"
	quorate_reclaim "$1" && cp -R -- "$1/data/." /proc/self/fd/6/ && rm -rf -- "$1"
}
