# Discovers a ZooKeeper in a container for `quorate init --from`: the answers of adopt/probe.sh, with the paths of the host.

# PID UNIT: probes one server. It also reports a zoo.cfg that is not mounted from the host, and what keeps Quorate from changing
# the server. Such an obstacle has two lines: the problem, and the advice.
container_probe() {
	zk_probe_one "$1" "$2" container_translate
	read -r file <"file.$1.out"
	container_sees "$file" || tell "unmounted.$1" yes
	tell "obstacle.$1" "$(
		# shellcheck disable=SC2046
		container_obstacle "$2" $(zk_key dataDir "config.$1.out") $(zk_key dataLogDir "config.$1.out")
		! grep -qiE '^[[:space:]]*reconfigEnabled[[:space:]=:]+true' "config.$1.out" ||
			printf '%s\n' "it has reconfigEnabled=true, and changes in containers are verified only for static ensembles" \
				"to let Quorate change the ensemble, write the servers into zoo.cfg and remove reconfigEnabled"
	)"
}
