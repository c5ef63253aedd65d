# Discovers an etcd in a container for `quorate init --from`: the answers of adopt/probe.sh, with the paths of the host.

# PID UNIT
container_probe() {
	tell etcdctl ''
	container_ask "$1" started etcd_started_with "$1"
	container_ask "$1" open etcd_open_files "$1"
	container_ask "$1" config etcd_config_file "$1"
	ask "binary.$1" 0 readlink -- "/proc/$1/exe"
	ask "unit.$1" 0 container_as_service
	ask "names.$1" 0 etcd_env_names "$1"
	ask "next.$1" 0 etcd_next_start "$1"
	etcd_mask_probe "$1"
	tell "obstacle.$1" "$(container_obstacle "$2" "$(sed -n 's|/member/snap/db$||p' "open.$1.out")" && etcd_container_obstacle)"
}
