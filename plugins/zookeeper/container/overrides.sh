# What differs for a ZooKeeper in a container.

# KEY FILE: prints a value of zoo.cfg. A path in the container is translated to the path on the host.
# Reads: container_unit (from src/supervisors/container/mod.ts); unit (from the caller).
zk_key() {
	if container_read "${container_unit:-$unit}"; then plain_zk_key "$@" | container_paths outside; else plain_zk_key "$@"; fi
}

# Reports the installed version as unknown, because the host's copy of the image may be missing or outdated. A running server
# reports its version itself.
zk_installed() {
	return 1
}
