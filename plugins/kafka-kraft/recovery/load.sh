# Lets a controller load a copy of the log before a recovery stops anything. The copy is prepared as for the recovery itself.
# shellcheck disable=SC2016 # The quoted text is for bash.

# ADVICE: starts the only voter of that copy, waits until it commits a record, and prints where the old log has ended.
# ADVICE is added to the error if this quorum cannot be recovered.
# Reads: dir, unit (from the caller); kafka_old_end (from kafka_make_only_voter).
# Reads: kafka_home (from plugins/kafka-kraft/security/security.ts).
# Reads: kafka_listener (from kafka_bash); kafka_refusal (from kafka_commits); quorate_test_dir (from quorate_test_folder).
kafka_load() {
	load_advice=$1
	# kafka_site sets the variables of this node's installation, such as kafka_home.
	kafka_site
	kafka_needs_dedicated_voters "$unit" "$kafka_home" "$dir" "$load_advice" || return
	load_ids=$(kafka_disk_id "$dir") || return
	# A member is NODE_ID:DIRECTORY_ID.
	load_member=${load_ids#* }
	kafka_copy_for_load kafka_data_files "$load_member" || return
	kafka_make_only_voter "$unit" "$kafka_home" "$quorate_test_dir/data/log" "$load_member" "$kafka_listener" 127.0.0.1 9093 0 || return

	# kafka_commits keeps its state between the polls in these variables.
	commit_deadline='' commit_failed_connections=0
	kafka_run_copy kafka_commits || return
	if [ -n "$kafka_refusal" ]; then
		quorate_fail "Kafka has opened a copy of the log, but the query has failed: $kafka_refusal"
		return
	fi
	echo "Kafka serves the copy, whose log ends at epoch ${kafka_old_end% *}, offset ${kafka_old_end#* }"
}

# LISTFN MEMBER [KEY=VALUE…]: copies the files that LISTFN prints into the test folder, and writes the properties of that copy,
# with these further lines.
# Reads: kafka_home (from plugins/kafka-kraft/security/security.ts); unit (from the caller).
kafka_copy_for_load() {
	load_list_files=$1 load_node_id=${2%%:*}
	shift 2
	# This opens the test folder as descriptor 6.
	quorate_test_copy "$load_list_files" 65536 || return
	load_copy=/proc/self/fd/6/data
	{ kafka_load_properties "$load_node_id" && printf '%s\n' "$@"; } >"$load_copy/properties" || return
	kafka_tool_user "$unit" "$kafka_home" || return
	# Kafka's user can reach the copy by its path, and no other user can.
	chmod 700 "$load_copy" || return
	quorate_give "$load_copy" || return
	chmod 711 /proc/self/fd/6/ || return
	cd / || return
}

# READYFN: runs a controller on that copy, until READYFN succeeds for its process id.
# Reads: dir, unit (from the caller); kafka_home (from plugins/kafka-kraft/security/security.ts); kafka_java (from kafka_tool_user).
kafka_run_copy() {
	load_is_ready=$1
	load_start_script=$(kafka_find_tool "$kafka_home" kafka-server-start) || return
	# The copy needs the plugins in the last CLASSPATH that the unit sets.
	load_class_path=$(kafka_start_text "$unit" | grep -oE "CLASSPATH=[\"']?/[^ \"';]*" | sed -n '$s|^[^/]*||p')
	quorate_test_run "$load_is_ready" . 'Exception: ' "$(kafka_memory_option "$dir")" \
		env ${kafka_java:+"JAVA_HOME=$kafka_java"} ${load_class_path:+"CLASSPATH=$load_class_path"} LOG_DIR=/proc/self/cwd \
		KAFKA_HEAP_OPTS="$(kafka_copy_heap "$unit" "$dir")" "$load_start_script" /proc/self/cwd/properties
}

# NODE_ID: prints the properties of the copy. It has the node's own security settings, but does not verify host names, because no
# certificate names the loopback address.
# Reads: kafka_config (from plugins/kafka-kraft/security/security.ts); kafka_listener (from kafka_bash).
kafka_load_properties() (
	node_id=$1
	security_keys='(ssl|sasl|listener|authorizer|principal|config\.providers)[^[:space:]=:]*|super\.users|allow\.everyone\.if\.no\.acl\.found'
	quorate_read "$kafka_config" | kafka_settings /dev/stdin "$security_keys" || exit
	lower_case_listener=$(printf %s "$kafka_listener" | tr '[:upper:]' '[:lower:]')
	printf '%s\n' '' \
		process.roles=controller \
		"node.id=$node_id" \
		"listeners=$kafka_listener://127.0.0.1:9093" \
		"controller.listener.names=$kafka_listener" \
		controller.quorum.bootstrap.servers=127.0.0.1:9093 \
		log.dirs=/proc/self/cwd/log \
		ssl.endpoint.identification.algorithm= \
		"listener.name.$lower_case_listener.ssl.endpoint.identification.algorithm="
)

# PID: polls the copy once, and succeeds when the test is decided. Sets kafka_refusal to why it has failed, or to nothing.
# The test fails after 15 failed connections, or five minutes after the copy began to listen.
# Reads: kafka_old_end (from kafka_make_only_voter); quorate_test_dir (from quorate_test_folder).
kafka_commits() {
	kafka_test_listens "$1" || return
	commit_deadline=${commit_deadline:-$(($(date +%s) + 300))}
	kafka_refusal=$(kafka_query_copy "$quorate_test_dir/data/properties" "${kafka_old_end#* }" 2>&1)
	case $? in
	0)
		kafka_refusal=''
		return 0
		;;
	3) commit_failed_connections=$((commit_failed_connections + 1)) ;;
	esac
	kafka_refusal=${kafka_refusal:-it gives no answer}
	sleep 1
	[ "$commit_failed_connections" -ge 15 ] || [ "$(date +%s)" -ge "$commit_deadline" ]
}

# PROPERTIES OLD_END_OFFSET: succeeds if the copy has replayed the whole log. Exits with 3 if the connection or the login fails.
# After the old log come two records: the new voters, and the change of leader. The controller commits a third one only when it
# has replayed everything. The script is bash, and uses the functions of ../wire.
kafka_query_copy() (
	copy_properties=$1 old_end_offset=$2
	# The query takes its security settings from the copy's properties, not from the node's.
	kafka_site() { kafka_config=$copy_properties; }
	quorate_runner_inside kafka_with_quorum 20 '
			trap "exit 3" EXIT
			connect 127.0.0.1:9093
			trap - EXIT
			describe || ((number != notAuthorized)) || fail "its ACLs do not allow this node to describe the cluster"
			succeeded $quorumError && succeeded $partitionError || fail "it does not become the leader"
			number $highWatermark
			((number > $1 + 2)) || fail "it commits no record"
		' "$old_end_offset"
)
