# What differs for a ZooKeeper in a container.

# Reads: container_unit (from src/supervisors/container/mod.ts); unit (from the caller).
zk_key() {
	if container_read "${container_unit:-$unit}"; then plain_zk_key "$@" | container_paths outside; else plain_zk_key "$@"; fi
}

# The copy of the image may be missing or outdated. A running server reports its version itself.
zk_installed() {
	return 1
}
