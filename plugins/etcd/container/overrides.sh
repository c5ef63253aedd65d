# Replaces some shell functions for an etcd in a container. Each original stays available with the prefix `plain_`.
# The readers of settings translate the container's paths, so all other functions see the paths of the host.

# Reads: container_unit (from src/supervisors/container/mod.ts); etcd_inside (from etcd_told_unit); unit (from the caller).
etcd_told() (
	told=$(plain_etcd_told "$@") || exit
	if [ -z "${etcd_inside-}" ] && container_read "${container_unit:-$unit}"; then
		printf '%s\n' "$told" | container_paths outside
	else
		printf '%s\n' "$told"
	fi
)

# UNIT: prints the unit's settings. etcd_inside turns the translation off in nested calls, so that no path is translated twice.
etcd_told_unit() (
	container_read "$1" || { plain_etcd_told_unit "$1"; exit; }
	etcd_inside=yes
	told=$(plain_etcd_told_unit "$1") && printf '%s\n' "$told" | container_paths outside
)

# Reads: container_unit (from src/supervisors/container/mod.ts); unit (from etcd_try).
etcd_config_told() (
	told=$(plain_etcd_config_told "$1") && container_read "${container_unit:-$unit}" && printf '%s\n' "$told" | container_paths outside
)

# A member that answers reports its version itself.
# Reads: answered (from etcd_look); container_unit (from src/supervisors/container/mod.ts).
# Reads: unit (from etcd_install_by or etcd_put_back).
etcd_version() {
	[ -z "${answered-}" ] && container_tools "${container_unit:-$unit}" 2 && plain_etcd_version "$@"
}

etcd_preflight_skipped() {
	container_preflight "$(container_tool_paths | sed 's|/[^/]* .*|/etcd|')" --version
}

# First removes the drop-in of an earlier attempt to join, whose command would hide that of the unit itself.
etcd_join() {
	etcd_once_over "$1" && container_of='' && plain_etcd_join "$@"
}

# etcd exits if a setting is both a flag and a variable, so each one comes in the form that the unit uses.
# Reads: etcd_flags (from etcd_unit_flags).
etcd_once() {
	etcd_unit=$1
	shift
	# Rebuild the arguments: ETCD_DATA_DIR=x becomes --data-dir=x if the unit passes that flag.
	for etcd_pair; do
		shift
		etcd_key=${etcd_pair%%=*}
		! etcd_pick "$etcd_flags" "$etcd_key" || etcd_pair=--$(printf '%s\n' "${etcd_key#ETCD_}" | tr A-Z_ a-z-)=${etcd_pair#*=}
		set -- "$@" "$etcd_pair"
	done
	etcd_drop_in=/run/systemd/system/$etcd_unit.d/zz-quorate-join.conf
	systemd_hold_without "$etcd_unit" "$etcd_drop_in" && container_amend "$etcd_unit" "$etcd_drop_in" "$@"
}

# Reads: container_unit (from src/supervisors/container/mod.ts).
etcd_restorer() {
	container_tools "$container_unit" && plain_etcd_restorer
}
