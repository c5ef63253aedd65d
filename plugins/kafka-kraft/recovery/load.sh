# Lets a controller load a copy of the log before a recovery stops anything. The copy is prepared as for the recovery itself.
# shellcheck disable=SC2016 # The quoted text is for bash.

# ADVICE: starts the only voter of that copy, waits until it commits a record, and prints where the old log has ended.
# Reads: dir, unit (from the caller); end (from kafka_make_only_voter).
# Reads: kafka_home (from plugins/kafka-kraft/security/security.ts); kafka_java (from kafka_tool_user).
# Reads: kafka_listener (from kafka_bash); kafka_refusal (from kafka_commits); quorate_test_dir (from quorate_test_folder).
kafka_load() {
	kafka_site
	# Descriptor 6 will be the folder of the test.
	copy=/proc/self/fd/6/data
	kafka_needs_dedicated_voters "$unit" "$kafka_home" "$dir" "$1" && ids=$(kafka_disk_id "$dir") || return
	member=${ids#* } start=$(kafka_find_tool "$kafka_home" kafka-server-start) && quorate_test_copy kafka_data_files 65536 || return
	kafka_load_properties "${member%%:*}" >"$copy/properties" && kafka_tool_user "$unit" "$kafka_home" || return
	# Kafka's user reaches the copy by its path, and nobody else does.
	chmod 700 "$copy" && quorate_give "$copy" && chmod 711 /proc/self/fd/6/ && cd / &&
		kafka_make_only_voter "$unit" "$quorate_test_dir/data/log" "$kafka_home" "$kafka_listener" 127.0.0.1 9093 0 || return
	# deadline and rejections keep the state between the polls. classes is the last CLASSPATH that the unit sets, for its plugins.
	deadline='' rejections=0 classes=$(kafka_start_text "$unit" | grep -oE "CLASSPATH=[\"']?/[^ \"';]*" | sed -n '$s|^[^/]*||p')
	quorate_test_run kafka_commits . 'Exception: ' "$(kafka_memory_option "$dir")" \
		env ${kafka_java:+"JAVA_HOME=$kafka_java"} ${classes:+"CLASSPATH=$classes"} \
		LOG_DIR=/proc/self/cwd KAFKA_HEAP_OPTS="$(kafka_copy_heap "$unit" "$dir")" "$start" /proc/self/cwd/properties || return
	[ -z "$kafka_refusal" ] || { quorate_fail "Kafka has opened a copy of the log, but the query has failed: $kafka_refusal"; return; }
	echo "Kafka serves the copy, whose log ends at epoch ${end% *}, offset ${end#* }"
}

# NODE_ID: prints the properties of the copy, with the node's own security settings. No certificate names the loopback address.
# Reads: kafka_config (from kafka_commits); kafka_listener (from kafka_bash).
kafka_load_properties() {
	kafka_keys='(ssl|sasl|listener|authorizer|principal|config\.providers)[^[:space:]=:]*|super\.users|allow\.everyone\.if\.no\.acl\.found'
	quorate_read "$kafka_config" | kafka_settings /dev/stdin "$kafka_keys" || return
	printf '%s\n' '' process.roles=controller "node.id=$1" "listeners=$kafka_listener://127.0.0.1:9093" \
		"controller.listener.names=$kafka_listener" controller.quorum.bootstrap.servers=127.0.0.1:9093 log.dirs=/proc/self/cwd/log \
		ssl.endpoint.identification.algorithm= \
		"listener.name.$(printf %s "$kafka_listener" | tr '[:upper:]' '[:lower:]').ssl.endpoint.identification.algorithm="
}

# PID: succeeds when the test is decided, and sets kafka_refusal if it has failed. After the old log come the new voters and the change
# of leader. The controller appends a further record only when it has replayed the whole log.
# Reads: end (from kafka_make_only_voter); quorate_test_dir (from quorate_test_folder).
kafka_commits() {
	kafka_test_listens "$1" || return
	deadline=${deadline:-$(($(date +%s) + 300))}
	kafka_refusal=$(
		kafka_site() { kafka_config=$quorate_test_dir/data/properties; }
		quorate_runner_inside kafka_with_quorum 20 '
			trap "exit 3" EXIT
			connect 127.0.0.1:9093
			trap - EXIT
			describe || ((number != notAuthorized)) || fail "its ACLs do not allow this node to describe the cluster"
			succeeded $quorumError && succeeded $partitionError || fail "it does not become the leader"
			number $highWatermark
			((number > $1 + 2)) || fail "it commits no record"
		' "${end#* }" 2>&1
	) && kafka_refusal='' && return
	# 3: the connection or the login has failed.
	[ $? != 3 ] || rejections=$((rejections + 1))
	kafka_refusal=${kafka_refusal:-it gives no answer}
	sleep 1
	# Gives up after 15 failed connections, or at the deadline.
	[ "$rejections" -ge 15 ] || [ "$(date +%s)" -ge "$deadline" ]
}
