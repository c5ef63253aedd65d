# Queries and removes the container that container_read has found, and unpacks its image.

# SECONDS ARGUMENT…: runs the runtime's command line, with the global flags of the unit.
# Reads: container_global, container_runtime (from container_wanted_unit or container_read).
container_cli() {
	container_seconds=$1
	shift
	# shellcheck disable=SC2086
	timeout -k 1 "$container_seconds" "$container_runtime" $container_global "$@"
}

# Succeeds if the runtime has a daemon that is stopped. Asks systemd, because a request to Docker's socket would start
# the daemon.
# Reads: container_runtime (from container_read or container_wanted_unit).
container_daemon_stopped() {
	case $container_runtime in *docker) set -- docker.service ;; *ctr) set -- containerd.service ;; *) return 1 ;; esac
	case $(timeout 5 systemctl show -p LoadState -p ActiveState -- "$1" | tr '\n' ' ') in *=not-found*) return 1 ;; *=inactive* | *=failed*) ;; *) return 1 ;; esac
}

# Prints the first process of the container, if it runs. Fails if the runtime does not answer.
# Reads: container_name (from the caller); container_runtime (from container_read or container_wanted_unit).
container_pid() (
	case $container_runtime in
	*ctr) said=$(container_cli 4 task list) && said=$(printf '%s\n' "$said" | awk -v name="$container_name" '$1 == name { print $2 }') ;;
	*) said=$(container_cli 4 inspect --type container --format '{{.State.Pid}}' "$container_name" 2>&1) ;;
	esac || case $said in *[Nn]'o such container'*) exit 0 ;; *) exit 1 ;; esac
	said=$(printf '%s\n' "$said" | tail -n 1)
	! grep -qs '^State:.[^ZX]' "/proc/${said:-0}/status" || echo "$said"
)

# SECONDS: removes the container, which its unit recreates at each start. A running container gets SECONDS to exit.
# Reads: container_name (from container_read or container_preflight); container_runtime (from container_read).
container_remove() (
	seconds=$1
	exec >/dev/null 2>&1
	if container_daemon_stopped; then exit 0; fi
	pid=$(container_pid)
	if [ -n "$pid" ] && [ "$seconds" != 0 ]; then container_stop "$pid" "$seconds"; fi
	case $container_runtime in
	*ctr)
		container_cli 20 task delete --force "$container_name"
		container_cli 20 container delete "$container_name"
		;;
	*) container_cli 30 rm --force "$container_name" ;;
	esac
	exit 0
)

# PID SECONDS: asks the container to stop, and waits at most SECONDS for its process to exit.
# Reads: container_name (from container_read or container_preflight); container_runtime (from container_read).
container_stop() (
	pid=$1 seconds=$2
	case $container_runtime in
	*ctr)
		# ctr only sends the signal, so this waits until the process is gone or a zombie.
		container_cli 10 task kill "$container_name"
		tries=$((5 * seconds))
		while [ "$tries" -gt 0 ] && grep -qs '^State:.[^ZX]' "/proc/$pid/status"; do
			tries=$((tries - 1))
			sleep 0.2
		done
		;;
	*) container_cli $((seconds + 10)) stop -t "$seconds" "$container_name" ;;
	esac
)

# PROCESS DIR: prints the processes of this name that have DIR mounted, or a directory above it.
container_mounting() (
	for process in /proc/[0-9]*; do
		read -r name <"$process/comm" && [ "$name" = "$1" ] && [ -e "$process/root/." ] && [ ! "$process/root" -ef / ] || continue
		while read -r _ _ _ _ point _; do
			above=$2
			while [ -n "$above" ] && [ ! "$process/root$point" -ef "$above" ]; do above=${above%/*}; done
			[ -z "$above" ] || { echo "${process#/proc/}" && break; }
		done <"$process/mountinfo"
	done 2>/dev/null
	exit 0
)

# Prints the id of the image. 1: the host does not have it.
# Reads: container_image, container_runtime (from container_read).
container_image_id() {
	case $container_runtime in
	*ctr) container_cli 4 images list | awk -v name="$container_image" '$1 == name { print $3 }' ;;
	*) container_cli 4 image inspect --format '{{.Id}}' "$container_image" 2>/dev/null ;;
	esac | grep .
}

# UNIT [SECONDS]: puts the service's tools on the PATH. They come from a copy of the unit's image. So they also work
# while the member is down, and the host executes nothing that a running container has written.
#
# A node check passes SECONDS. That limits the wait for the copy, and skips the test whether the image's tag has moved.
# Reads: container_answers (from sv_check); container_image, container_runtime (from container_read).
container_tools() {
	container_cache=/var/cache/quorate/images/$1
	case :$PATH: in *":$container_cache/bin:"*) return 0 ;; esac
	container_read "$1" || { quorate_fail "$(container_obstacle "$1" | head -n 1)"; return; }
	if container_daemon_stopped; then
		[ -e "$container_cache/id" ] || { quorate_fail "the daemon of $container_runtime is stopped: start it"; return; }
	elif [ $# = 1 ] || ! grep -qsxF -- "$container_image" "$container_cache/id"; then
		container_id=$(container_image_id) || { quorate_fail "$container_runtime does not report the image $container_image: pull it"; return; }
		container_tries=0
		quorate_mark_new_cache
		# The copy is finished in the background, also if this command gives up.
		grep -qsxF -- "$container_id" "$container_cache/id" || { container_unpack </dev/null >/dev/null 2>&1 & }
		until grep -qsxF -- "$container_id" "$container_cache/id"; do
			container_tries=$((container_tries + 1))
			if [ "$container_tries" -gt $((5 * ${2:-600})) ]; then
				[ -z "${container_answers-}" ] || tell "$container_answers/unpacking" yes
				quorate_fail "the image $container_image is still being unpacked"
				return
			fi
			grep -qs '^State:.[^ZX]' "/proc/$!/status" || grep -qsxF -- "$container_id" "$container_cache/id" ||
				{ quorate_fail "cannot unpack $container_image: $(tail -n 1 -- "$container_cache/log")"; return; }
			sleep 0.2
		done
	fi
	export PATH="$container_cache/bin:$PATH"
}

# Copies the files of the image to container_cache/root, and links the tools into container_cache/bin. The file `id` comes last.
# Reads: container_cache, container_id (from container_tools); container_image (from container_read).
container_unpack() (
	# The copy may outlive the command that has started it, so it must not hold that command's descriptors.
	trap '' HUP
	exec 3>&- 4>&- 5>&- 6>&- 7>&- 8>&-
	# A node check limits the size of files.
	# shellcheck disable=SC3045
	ulimit -S -f unlimited
	umask 077
	mkdir -p -- "$container_cache" || exit
	cd -- "$container_cache" || exit
	exec 9>lock || exit
	flock -w 600 9 || exit
	exec 2>log || exit
	# Another command may have made the copy while this one waited for the lock.
	if grep -qsxF -- "$container_id" id; then exit 0; fi

	rm -rf --one-file-system id root bin || exit
	mkdir root bin || exit
	# A pipe hides the status of its first command, so a file records that failure.
	{ container_export 9>&- || : >bin/failed; } | tar -x --no-same-owner --no-same-permissions --exclude='dev/*' -C root || exit
	if [ -e bin/failed ]; then exit 1; fi
	# Point absolute links into the copy, or they would lead to the host's files.
	find "$PWD/root" -type l -lname '/*' -exec sh -c 'for link; do ln -sfn -- "$0$(readlink -- "$link")" "$link"; done' "$PWD/root" {} +
	for tool in $(container_tool_paths); do
		if [ -e "root$tool" ]; then ln -s -- "../root$tool" bin/ || exit; fi
	done
	sync -f . && printf '%s\n' "$container_id" "$container_image" >id
)

# Prints the files of the image as a tar archive. No container is started.
# Reads: container_id (from container_tools); container_image, container_name, container_runtime (from container_read).
container_export() (
	case $container_runtime in
	*ctr)
		point=$PWD/mounted
		container_cli 60 images unmount --rm "$point" >/dev/null 2>&1
		mkdir -p -- "$point" || exit
		container_cli 600 images mount "$container_image" "$point" >/dev/null || exit
		tar -c -C "$point" .
		status=$?
		container_cli 60 images unmount --rm "$point" >/dev/null
		;;
	*)
		copy=quorate-image-$container_name
		container_cli 60 rm --volumes "$copy" >/dev/null 2>&1
		container_cli 600 create --name "$copy" --network none "$container_id" none >/dev/null || exit
		container_cli 600 export "$copy"
		status=$?
		container_cli 60 rm --volumes "$copy" >/dev/null
		;;
	esac
	exit "$status"
)

# Prints UID:GID of the container's process, or nothing for root.
# Reads: container_cache (from container_tools).
# Reads: container_image, container_of, container_runtime, container_user (from container_read).
container_owner() (
	user=$container_user
	case ${user:-$container_runtime} in
	"$user" | *ctr) ;;
	*) user=$(container_cli 10 image inspect --format '{{.Config.User}}' "$container_image" 2>/dev/null) ;;
	esac
	case $user in
	'' | root | 0) ;;
	*[!0-9:]*) container_tools "$container_of" && awk -F : -v name="${user%%:*}" '$1 == name { print $3 ":" $4 }' "$container_cache/root/etc/passwd" ;;
	*) echo "$user" ;;
	esac
)

# TOOL ARGUMENT: the preflight (S12); the caller sets `node`, `unit` and `dir`. Runs this tool of the image in a temporary container
# with the unit's options, and then on the host. That proves the runtime, the image and the mounts, but not the service's settings.
# Reads: container_cache (from container_tools); container_image, container_runtime (from container_read).
# Reads: dir, node, unit (from the caller); quorate_log_dir (from src/node/shell.ts).
container_preflight() (
	tool=$1 argument=$2
	# An obstacle has two lines: the problem, and its fix.
	obstacle=$(container_obstacle "$unit" "$dir" ${quorate_log_dir:+"$quorate_log_dir"})
	if [ -n "$obstacle" ]; then
		quorate_refuse "$node: $(echo "$obstacle" | head -n 1)" "$(echo "$obstacle" | sed -n 2p)"
		exit
	fi
	container_read "$unit" || exit
	if container_daemon_stopped; then
		quorate_refuse "the daemon of $container_runtime is stopped on $node" "start it"
		exit
	fi
	if ! container_image_id >/dev/null && ! container_pull "$container_runtime" "$container_image" >/dev/null 2>&1; then
		quorate_refuse "$node does not have the image $container_image, and cannot pull it" "pull or load the image on $node"
		exit
	fi
	quorate_data_dir "$unit" "$dir" || exit
	if [ -n "${quorate_log_dir-}" ]; then quorate_data_dir "$unit" "$quorate_log_dir" || exit; fi

	set -f
	# From here on, container_remove acts on the temporary container.
	container_name=quorate-trial-$container_name
	container_remove 0
	# The arguments become the unit's options, except those that suit only the member's own container.
	# shellcheck disable=SC2046
	set -- $(container_all option | grep -vE '^(-[dit]+|--(rm|detach|interactive|tty|replace|null-io|name|cidfile|(conmon-)?pid-?file|sdnotify|restart|entrypoint|env-file)(=.*)?)$')
	case $container_runtime in
	*ctr) set -- "$@" "$container_image" "$container_name" "$tool" ;;
	*) set -- "$@" --name "$container_name" --entrypoint "$tool" "$container_image" ;;
	esac
	if ! output=$(container_cli 60 run --rm "$@" "$argument" 2>&1 </dev/null); then
		container_remove 0
		quorate_refuse "the container of $unit does not start on $node: $(printf '%s\n' "$output" | tail -n 1 | cut -c 1-400)" \
			"correct that on $node; no member was touched, and the next run tries again"
		exit
	fi
	set +f

	container_tools "$unit" || exit
	if ! output=$(timeout 30 "$container_cache/root$tool" "$argument" 2>&1); then
		quorate_refuse "$tool of $container_image does not run outside its container on $node: $(printf '%s\n' "$output" | tail -n 1 | cut -c 1-400)" \
			"use an image whose binaries are static, or fit the C library of the host"
	fi
)

# RUNTIME IMAGE: pulls the image from its registry.
container_pull() (
	runtime=$1 image=$2
	case $runtime in
	*ctr) container_cli 90 images pull "$image" ;;
	*) container_cli 90 pull "$image" ;;
	esac
)

# UNIT DROP-IN WORD…: adds these words to the next start of UNIT only. KEY=VALUE sets a variable; other words are
# arguments.
# Reads: container_image, container_name, container_runtime (from container_read).
container_amend() (
	unit=$1 drop=$2
	shift 2
	container_read "$unit" || exit
	# bash 4.4 parses `do case` in a command substitution only if the patterns have both parentheses.
	command=$({
		command -v "$container_runtime"
		container_all global && echo run
		container_all option | tr ' ' '\n'
		for word; do case $word in (-*) ;; (*) echo "--env=$word" ;; esac; done
		echo "$container_image"
		case $container_runtime in *ctr) echo "$container_name" ;; esac
		container_all argument
		for word; do case $word in (-*) printf '%s\n' "$word" ;; esac; done
	} | sed 's/[\\"]/\\&/g;s/[%$]/&&/g;s/.*/"&"/' | tr '\n' ' ')
	# The amended command bypasses the unit's script. Its variables go into a file, because all users can read a unit's properties.
	variables=$(container_all script-env | sed 's/[\\"$`]/\\&/g;s/=\(.*\)/="\1"/') file=''
	mkdir -p -- "${drop%/*}" || exit
	if [ -n "$variables" ]; then
		file=${drop%/*}.quorate-env
		quorate_replace "$file" 600 "$variables" || exit
	fi
	quorate_replace "$drop" 600 "# Quorate amends the command for one start. This file is deleted when that start ends.
[Service]
Restart=no
ExecStart=
ExecStart=$command${file:+
EnvironmentFile=-$file}
ExecStopPost=-/bin/rm -f $(quorate_unit_word "$drop")${file:+ $(quorate_unit_word "$file")}
ExecStopPost=-$(command -v systemctl) daemon-reload" && systemd_reload
)
