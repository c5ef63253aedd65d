# Reads the `run` command of podman, Docker or ctr from a unit. The unit is the only source: the config repeats nothing of it.

# UNIT: prints the parts of the command as lines "KIND VALUE". The command is in ExecStart, or in a script that ExecStart names.
# Variables are expanded as systemd does it. Prints nothing if the unit runs no container.
container_parse() {
	# shellcheck disable=SC2016 # The quoted text is for awk.
	start_awk "$(start_show 10 "$1" -p User -p UnitFileState)" '
	function assign(text,  at, value) {
		sub(/^[ \t"]*(export +)?/, "", text)
		if (text !~ /^[A-Za-z_][A-Za-z0-9_]*=/) return
		at = index(text, "=")
		value = substr(text, at + 1)
		gsub(/^["\047]|["\047][ \t]*$/, "", value)
		variables[substr(text, 1, at - 1)] = value
		scripted[substr(text, 1, at - 1)] = 1
	}
	function continued(file,  more) {
		if ((getline line <file) <= 0) return 0
		while (sub(/\\$/, " ", line) && (getline more <file) > 0) line = line more
		return 1
	}
	function mount(text,  part, n, i, from, to) {
		n = split(text, part, ",")
		for (i = 1; i <= n; i++) {
			if (sub(/^(src|source)=/, "", part[i])) from = part[i]
			else if (sub(/^(dst|destination|target)=/, "", part[i])) to = part[i]
		}
		if (from != "") print "mount", from, to; else print "hidden", to
	}
	function option(name, value,  part) {
		if (name ~ /^(-v|--volume)$/) { if (split(value, part, ":") > 1) print "mount", part[1], part[2]; else print "hidden", value }
		if (name == "--tmpfs" && split(value, part, ":")) print "hidden", part[1]
		if (name == "--mount") mount(value)
		if (name ~ /^(-e|--env)$/ && value !~ /=/) {
			# The value may be a secret, so the option keeps only the name.
			if (!(value in variables)) return
			print "env", value "=" variables[value]
			if (scripted[value]) print "script-env", value "=" variables[value]
		} else if (name ~ /^(-e|--env)$/) print "env", value
		if (name ~ /^(-u|--user)$/) print "user", value
		if (name ~ /^--net(work)?$/) print "network", value
		if (name ~ /^--(name|env-file|restart)$/) print substr(name, 3), value
		print "option", name (name ~ /^--/ ? "=" : " ") value
	}
	BEGIN {
		RUN = "(^|[ \t/])(podman|docker|ctr)[ \t]([^;|&]*[ \t])?run[ \t]"
		SWITCH = "^(-[ditPq]+|--(rm|detach|interactive|tty|init|privileged|read-only|replace|quiet|no-healthcheck|no-hosts|sig-proxy|" \
			"oom-kill-disable|env-host|publish-all|net-host|null-io|allow-new-privs|seccomp|no-pivot|runc-systemd-cgroup))$"
		command = start
		script = command
		sub(/ .*/, "", script)
		if (command !~ RUN && script ~ /^\// && script !~ /["\047$`]/ && system("head -c 2 \047" script "\047 2>/dev/null | grep -q ^#!") == 0) {
			while (continued(script)) if (line ~ RUN && line !~ /^[ \t]*#/) command = line; else assign(substitute(line))
		}
		gsub(/[$]@|["\047]/, "", command)
		if (command !~ RUN) exit
		n = split(substitute(command), word, " ")
		for (i = 1; i <= n && word[i] !~ /(^|\/)(podman|docker|ctr)$/; i++) ;
		print "runtime", word[i]
		is_ctr = word[i] ~ /ctr$/
		for (i++; i <= n && word[i] != "run"; i++) if (word[i] != "container") print "global", word[i]
		for (i++; i <= n && word[i] ~ /^-/; i++) {
			if (word[i] ~ SWITCH) print "option", word[i]
			else if (at = index(word[i], "=")) option(substr(word[i], 1, at - 1), substr(word[i], at + 1))
			else { option(word[i], word[i + 1]); i++ }
		}
		print "image", word[i++]
		if (is_ctr) print "name", word[i++]
		for (; i <= n; i++) print "argument", word[i]
		print "unit-user", property["User"]
		print "source", script
		for (i = 1; i < ARGC; i++) print "source", ARGV[i]
		print "unit-state", property["UnitFileState"]
	}'
}

# UNIT: sets container_parts, the output of container_parse, and variables for the parts that occur once. 1: it runs no container.
# Reads: quorate_tool (from quorate_find_tool).
container_read() {
	[ "${container_of-}" != "$1" ] || return 0
	container_parts=$(container_parse "$1") container_of='' container_runtime='' container_global='' container_name=''
	container_unit_user='' container_foreign='' container_image='' container_network='' container_restart='' container_user='' container_mounts='' container_volumes=''
	while read -r container_kind container_value; do
		case $container_kind in
		runtime) container_runtime=$container_value ;;
		global) container_global="$container_global $container_value" ;;
		name) container_name=$container_value ;;
		image) container_image=$container_value ;;
		network) container_network=$container_value ;;
		restart) container_restart=${container_value#no} ;;
		user) container_user=$container_value ;;
		option) [ "$container_value" != --net-host ] || container_network=host ;;
		unit-user) container_unit_user=${container_value#root} ;;
		esac
	done <<-end
		$container_parts
	end
	# Root runs the runtime with words of this command. If the unit is not root's, its user must not be able to choose them.
	# shellcheck disable=SC2046
	[ -z "$container_unit_user" ] || container_foreign=$(
		quorate_find_tool "$container_runtime"
		set -f
		quorate_replacers "$quorate_tool" $(container_all source | grep '^/')
	)
	[ -z "$container_foreign" ] || return
	while read -r container_kind container_value; do
		[ "$container_kind" != mount ] || container_add_mount "${container_value% *}" "${container_value#* }"
	done <<-end
		$container_parts
	end
	[ -n "$container_image" ] && [ -n "$container_name" ] && container_of=$1
}

# SOURCE TARGET: adds a pair of paths to container_mounts. A source that is no path names a volume.
container_add_mount() {
	case $1 in
	/*) ;;
	*)
		set -- "$(container_cli 10 volume inspect --format '{{.Mountpoint}}' "$1" 2>/dev/null </dev/null)" "$2"
		container_volumes="$container_volumes $1"
		;;
	esac
	[ -z "${1%/}" ] || container_mounts="$container_mounts ${1%/} ${2%/}"
}

# KIND: prints the parts of this kind, one a line.
# Reads: container_parts (from container_read).
container_all() {
	printf '%s\n' "$container_parts" | sed -n "s/^$1 //p"
}

# inside|outside: copies standard input, and translates paths through the mounts: whole lines, and the values of KEY=PATH. The longest
# match counts. On the way out, a directory of data that is on no mount is marked, because a path of that name on the host is another one.
container_paths() {
	container_mounts=$container_mounts awk -v to="$1" '
	BEGIN { count = split(ENVIRON["container_mounts"], mount, " "); side = to == "inside" ? 0 : 1 }
	match($0, /^([ \t]*[-A-Za-z0-9_.]+[ \t]*[=:][ \t]*)?\//) {
		key = substr($0, 1, RLENGTH - 1)
		path = substr($0, RLENGTH)
		best = ""
		for (i = 1; i < count; i += 2) {
			from = mount[i + side]
			if (index(path "/", from "/") == 1 && length(from) > length(best)) { best = from; other = mount[i + 1 - side] }
		}
		if (best != "") $0 = key other substr(path, length(best) + 1)
		else if (side && tolower(key) ~ /(data|wal|log)[-_]?dir/) $0 = key "/(container)" path
	}
	{ print }'
}

# FILE: translates the paths in an answer of the node check to those of the host.
container_translate() {
	[ ! -s "$1" ] || { container_paths outside <"$1" >".$1" && mv -- ".$1" "$1"; }
}

# PATH: this path of the host is visible in the container.
# Reads: container_mounts (from container_read or container_paths).
container_sees() (
	set -f
	path=$1
	# shellcheck disable=SC2086
	set -- $container_mounts
	while [ $# -gt 1 ]; do
		case $path/ in "$1"/*) exit 0 ;; esac
		shift 2
	done
	exit 1
)

# DIR…: prints a path of the container inside one of these directories that is stored elsewhere, or nowhere on the host. A check
# of the host's directory would miss that part of the data, and a rename would leave it behind.
# Reads: container_mounts (from container_paths).
container_covered() (
	set -f
	own=$(printf '%s\n' "$@" | container_paths inside)
	# shellcheck disable=SC2046,SC2086
	set -- $container_mounts $(container_all hidden | sed 's|/*$||;s/^/- /')
	while [ $# -gt 1 ]; do
		for path in $own; do
			# The same files may be mounted again, for example read-only.
			[ "$1" != "$(printf '%s\n' "$path" | container_paths outside)${2#"$path"}" ] || continue
			case $2/ in "$path"/?*) printf '%s\n' "$own" | grep -qxF -- "$2" && [ "$1" != - ] || { echo "$2"; exit; } ;; esac
			[ "$1 $2" != "- $path" ] || { echo "$2"; exit; }
		done
		shift 2
	done
	exit 1
)

# Copies the properties of the unit from standard input, with the command and the variables that the container gets.
container_as_service() {
	grep -vE '^(ExecStart|Environment|EnvironmentFiles?)='
	echo "ExecStart={ path=container ; argv[]=container $(container_all argument | tr '\n' ' '); ignore_errors=no }"
	echo "Environment=$(container_all env | tr '\n' ' ')"
	container_all env-file | sed 's/.*/EnvironmentFiles=& (ignore_errors=no)/'
}

# DIR…: if one of these directories of data is stored only in the container, prints that, and then what helps.
# Reads: container_network, container_of (from container_read).
container_volatile() (
	for one; do
		one=${one#"/(container)"}
		[ -n "$one" ] && ! container_sees "$one" || continue
		# A mount also counts if its source is not known, as with a volume of another user.
		container_all mount | awk -v dir="$one/" '{ sub("/*$", "/", $2) } index(dir, $2) == 1 { exit 1 }' || continue
		# A container that runs without this directory has its data elsewhere.
		container_daemon_stopped || ! running=$(container_pid 2>/dev/null) || [ -z "$running" ] || [ -d "/proc/$running/root$one" ] || continue
		network=''
		[ "$container_network" = host ] || network=' and, in place of its own network and published ports, --network=host'
		printf '%s\n' "$one is inside the container, on no volume, so any restart or reboot erases the member's data" \
			"do not restart the member. Add --volume $one:$one$network to $container_of, run \`systemctl daemon-reload\`, and remove policy.readOnly from the config. Then run \`quorate rebuild SERVICE NODE\`, first for members that are down"
		exit 0
	done
	exit 1
)

# UNIT DIR…: prints why Quorate cannot change the member of this unit, and then what helps. DIR has data of the member.
# The third line is `unseen` if the host's directories show only a part of the data, and `volatile` if they show none.
# Reads: container_foreign, container_network, container_restart, container_unit_user, container_volumes (from container_read).
container_obstacle() {
	container_read "$1" || {
		[ -z "$container_foreign" ] || {
			printf '%s\n' "$1 runs as $container_unit_user, and takes its command from a file that root does not own alone" \
				"give its script, its environment files and their folders to root"
			return
		}
		printf '%s\n' "$1 has no \`podman run\`, \`docker run\` or \`ctr run\` with a container name" \
			"copy $1 from a member, adapt it to this host, and run \`systemctl daemon-reload\`"
		return
	}
	container_label=$1
	shift
	# This comes first, because the advice for each other obstacle leads to a restart.
	if container_volatile "$@"; then
		echo volatile
	elif container_path=$(container_covered "$@"); then
		printf '%s\n' "part of its data is on a separate mount, $container_path" "move that part into the data directory, and remove the mount from $container_label" unseen
	elif [ "$container_network" != host ]; then
		printf '%s\n' "its container has a network of its own, and changes are verified only on the host's network" "use --network=host in $container_label"
	elif [ "${container_restart%%:*}" = always ] || [ "$container_restart" = unless-stopped ]; then
		printf '%s\n' "the runtime starts its container without the unit (--restart=$container_restart)" "remove --restart from $container_label"
	elif container_all unit-user | grep -qvxE '(root)?'; then
		printf '%s\n' "its container runs rootless, and changes are not verified for that" "remove User= from $container_label, and pass --user to the runtime"
	elif [ "$(container_all unit-state)" = generated ]; then
		printf '%s\n' "$container_label is generated, as by Quadlet, so it cannot be enabled or disabled" "copy the output of \`systemctl cat $container_label\` to /etc/systemd/system"
	else
		for container_dir; do
			case "$container_volumes " in *" ${container_dir%%/_data*}/_data "*) ;; *) ! container_sees "$container_dir" || continue ;; esac
			printf '%s\n' "$container_dir is not a directory of the host that $container_label mounts" "mount the data with --volume /PATH:/PATH in $container_label"
			return
		done
	fi
}
