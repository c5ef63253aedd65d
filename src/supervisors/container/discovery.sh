# Finds the unit of a process in a container for `quorate init --from`, and changes nothing.

# Replaces `container` by `host` in the answer `processes` where a unit runs the container, and lists these processes in the answer
# `containers`. The others get the answer `wanted-unit.PID`.
container_discover() {
	: >.processes
	while read -r id where unit; do
		if [ "$where" = container ] && ! grep -qs kubepods "/proc/$id/cgroup"; then
			ask "container-unit.$id" 0 container_unit_of "$id"
			if read -r unit <"container-unit.$id.out"; then
				where=host
				echo "$id" >>containers.out && echo 0 >containers.code
			else
				ask "wanted-unit.$id" 0 container_wanted_unit "$id"
			fi
		fi
		echo "$id $where ${unit:--}" >>.processes
	done <processes.out
	mv -- .processes processes.out
}

# PID: prints the unit whose command creates the container of this process.
container_unit_of() (
	timeout 5 systemctl show -p Id -p ExecStart -- '*.service' | awk '
		/^Id=/ { id = substr($0, 4) }
		/^ExecStart=/ { command = $0 }
		/^$/ { print id, command; command = "" }
		END { print id, command }' | while read -r unit _ path command; do
		case $command in
		*podman* | *docker* | *ctr\ *) ;;
		*) [ -n "$path" ] && [ "$(head -c 2 -- "${path#path=}" 2>/dev/null)" = '#!' ] || continue ;;
		esac
		container_read "$unit" && ! container_daemon_stopped && [ "/proc/$(container_pid)/ns/mnt" -ef "/proc/$1/ns/mnt" ] || continue
		why=$(systemd_why_foreign "$unit") && [ -z "$why" ] && container_image_id >/dev/null && echo "$unit" && break
	done
)

# PID: describes a container of podman or Docker that no unit creates, as lines "KIND VALUE".
container_wanted_unit() (
	container_global=''
	for container_runtime in podman docker; do
		container_runtime=$(command -v "$container_runtime") && ! container_daemon_stopped || continue
		for one in $(container_cli 4 ps --quiet); do
			container_name=$one
			[ "/proc/$(container_pid)/ns/mnt" -ef "/proc/$1/ns/mnt" ] || continue
			echo "runtime $container_runtime"
			container_cli 4 inspect --type container --format '{{println "name" .Name}}{{println "image" .Config.Image}}{{println "user" .Config.User}}
{{println "network" .HostConfig.NetworkMode}}{{println "entrypoint" .Path}}{{range .Args}}{{println "argument" .}}{{end}}
{{range .Mounts}}volume {{.Source}}:{{.Destination}}{{if not .RW}}:ro{{end}}{{println}}{{end}}' "$one"
			exit
		done
	done
	exit 1
)

# PID NAME COMMAND…: as `ask NAME.PID`, with the paths of the answer translated to those of the host.
container_ask() {
	container_answer=$2.$1
	shift 2
	ask "$container_answer" 0 "$@"
	container_translate "$container_answer.out"
}
