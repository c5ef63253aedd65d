# Runs Kafka's tools, and writes to its directories, as the right user. src/node/shell/users.sh chooses that user, and sets
# $quorate_become to the words that run a command as it. That variable is empty if the user is root.

# UNIT: chooses the unit's user, and sets kafka_user to its numeric id. Fails if that user does not exist.
kafka_find_user() {
	# quorate_unit_user reads this variable.
	quorate_service_unit=$1
	kafka_user=$(sv_value "$quorate_service_unit" User) || return
	kafka_user=$(id -u -- "${kafka_user:-root}") || return
	if ! quorate_unit_user && [ "$kafka_user" != "$(id -u)" ]; then
		quorate_fail "cannot change to the user of $quorate_service_unit"
	fi
}

# COMMAND…: runs COMMAND as the user that kafka_find_user or kafka_tool_user has chosen.
# Reads: quorate_become (from quorate_unit_user or quorate_user_for).
kafka_as_user() {
	# shellcheck disable=SC2086 # It is a list of words.
	$quorate_become "$@"
}

# UNIT HOME: chooses the user that runs Kafka's tools. Root must not run files that another user can replace, so the choice depends
# on the owners of Kafka's and Java's directories. Sets kafka_java to the unit's JAVA_HOME, if it has one.
# Reads: quorate_tool (from quorate_find_tool).
kafka_tool_user() {
	quorate_service_unit=$1 kafka_tools_home=$2
	kafka_java=$(kafka_java_home "$quorate_service_unit")
	quorate_find_tool "${kafka_java:+$kafka_java/bin/}java"
	kafka_java_binary=$(readlink -m -- "$quorate_tool")
	quorate_service_user "$kafka_tools_home/bin" "$kafka_tools_home/libs" "$kafka_tools_home/config" \
		"$kafka_tools_home/share/java" "$kafka_tools_home/etc/kafka" "$quorate_tool" "${kafka_java_binary%/*/*}/lib"
}

# WORK COMMAND…: runs a tool as the chosen user. That user becomes the owner of the directory WORK, and the tool logs there. The
# parent of WORK must belong to root.
# Reads: kafka_java (from kafka_tool_user).
kafka_run_tool() {
	kafka_work=$1
	shift
	quorate_give "$kafka_work" || return
	kafka_as_user env ${kafka_java:+"JAVA_HOME=$kafka_java"} "LOG_DIR=$kafka_work" "$@" </dev/null
}

# UNIT DIR: creates a directory for topics, which the properties file names. Call kafka_find_user first.
# Reads: kafka_config (from the caller); kafka_user (from kafka_find_user).
kafka_topic_dir() {
	kafka_topics_unit=$1 kafka_topics_dir=$2
	# kafka_site sets the variables of this node's installation, among them kafka_config.
	kafka_site
	quorate_near "$kafka_topics_dir" || return
	if kafka_root_may_create "$kafka_config"; then
		quorate_data_dir "$kafka_topics_unit" "$kafka_topics_dir"
		return
	fi
	if kafka_as_user mkdir -p -- "$kafka_topics_dir" 2>/dev/null && quorate_user_can -w "$kafka_topics_dir"; then return 0; fi
	quorate_refuse "Kafka's user cannot write to $kafka_topics_dir, which $kafka_config names" \
		"if that path is correct, run \`install -d -m 700 -o $kafka_user $kafka_topics_dir\`"
}

# CONFIG: succeeds if root may create a directory that the file CONFIG names. $quorate_near is its nearest existing parent.
# Reads: quorate_become (from quorate_unit_user); quorate_near (from quorate_near).
kafka_root_may_create() {
	# Kafka itself runs as root.
	if [ -z "$quorate_become" ]; then return 0; fi
	# Only root can edit the file.
	if [ -z "$(quorate_replacers "$1")" ]; then return 0; fi
	# Another user could have named any path, so root creates it only on an empty disk.
	mountpoint -q -- "$quorate_near" && quorate_is_bare "$quorate_near"
}
