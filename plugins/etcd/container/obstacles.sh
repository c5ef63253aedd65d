# Finds the forms of settings with which Quorate cannot let an etcd in a container join.

# Prints an obstacle and what helps, as container_obstacle does, for the unit that container_read has read.
# Reads: container_of, container_parts (from container_read).
etcd_container_obstacle() {
	if printf '%s\n' "$container_parts" | grep -qE '^(argument --?config-file|env ETCD_CONFIG_FILE=)'; then
		printf '%s\n' "etcd in its container reads a config file, which Quorate cannot amend for a join" "pass the settings with --env-file in $container_of"
	elif [ -n "$(container_all env-file)" ] && container_all env | grep -qE '^ETCD_(NAME|DATA_DIR|INITIAL_[A-Z_]*|[A-Z_]*_URLS)='; then
		printf '%s\n' "$container_of overrides settings of its --env-file with --env" "move these variables into that file"
	fi
}
