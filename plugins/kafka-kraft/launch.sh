# Finds the directory of the metadata log of a start, for the start guard.

# Sets: start_data; start_is_guess for the default.
start_directories() {
	# Reads the properties file that the command line names, followed by the value of each --override.
	settings=$(start_settings "$(start_words | grep -m 1 -E '^[^-].*\.properties$')" && start_flags | sed -n 's/^override=//p') || return
	for key in metadata.log.dir log.dirs log.dir; do
		start_data=$(printf '%s\n' "$settings" | start_value "$key") && break
	done
	# Of a list of directories, the first has the metadata log.
	start_data=${start_data%%[, ]*}
	[ -n "$start_data" ] || start_is_guess=yes start_data=/tmp/kafka-logs
}
