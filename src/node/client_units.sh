# Reads the state of client units, and the addresses with which they start. client_units.ts decodes the answer. Their settings may
# hold secrets, so only host names leave the node. The caller sets $client_ports (as 2379|2380), and $client_pattern, $client_file
# and $client_key from the plugin's `clientConfig`.
# shellcheck disable=SC2154

# UNIT…: describes these units, and those that have failed or keep failing.
client_units() (
	set -f
	failed=$(timeout 3 systemctl list-units --type=service --state=failed,auto-restart --plain --no-legend --full) || exit
	for client in $({ printf '%s\n' "$@" && printf '%s\n' "$failed" | head -n 100; } | awk '!had[$1]++ { print $1 }'); do
		client_unit "$client" || exit
	done
)

# Reads: client_file, client_key, client_pattern, client_ports (from src/node/client_units.ts).
client_unit() {
	shown=$(export TZ=UTC && start_show 3 "$1" -p Type -p ActiveState -p SubState -p Result -p ExecMainStatus -p UnitFileState -p MainPID \
		-p ExecMainStartTimestamp -p FragmentPath -p DropInPaths -p Requires -p BindsTo -p PartOf -p Wants -p After) || return
	printf '\nUnit=%s\n' "$1"
	printf '%s\n' "$shown" | grep -E '^(Type|ActiveState|SubState|Result|ExecMainStatus|UnitFileState|Requires|BindsTo|PartOf|Wants|After)='
	main=$(printf '%s\n' "$shown" | sed -n 's/^MainPID=//p')
	started=$(printf '%s\n' "$shown" | sed -n 's/^ExecMainStartTimestamp=//p')
	[ -z "$started" ] || printf 'Started=%s\n' "$(date -d "$started" +%s)"
	client_process "$main"
	# shellcheck disable=SC2254
	case $1 in $client_pattern)
		echo Declared=yes
		client_setting "$client_file" "$client_key" | client_hosts "$client_file" ''
		client_changed "$client_file" "$client_file"
		return 0
		;;
	esac
	settings=$(printf '%s\n' "$shown" | grep -E '^(ExecStart|Environment)='; printf '%s\n' "$shown" | start_environment_files)
	printf '%s\n' "$settings" | tr ' ' '\n' | client_hosts 'its unit' "$client_ports"
	# shellcheck disable=SC2046
	client_changed 'its unit' $(printf '%s\n' "$shown" | sed -nE 's/^(FragmentPath|DropInPaths)=//p')
	# A start script may add the name of a file.
	quorate_filter_words "$main" client_files | head -n 30 | while read -r file; do printf 'Argument=%s\n' "$file"; done
	{ printf '%s\n' "$settings" && quorate_process_words "$main"; } | client_files | head -n 30 | while read -r file; do
		client_text "$file" | client_hosts "$file" "$client_ports" | grep . || continue
		client_changed "$file" "$file"
	done
}

# PID: prints the identity of a process, and the addresses in its arguments and its environment.
# Reads: client_ports (from src/node/client_units.ts).
client_process() (
	read -r stat <"/proc/$1/stat" || exit 0
	printf 'Process=%s/%s\n' "$1" "$(printf '%s\n' "${stat##*) }" | cut -d ' ' -f 20)"
	quorate_process_words "$1" | client_hosts 'its arguments' "$client_ports"
	quorate_process_variables "$1" | client_hosts 'its environment' "$client_ports"
)

# SOURCE FILE…: prints when each file, or the link to it, was last changed. A copy can keep its old mtime, but not its ctime.
client_changed() (
	origin=$1
	shift
	for seconds in $(timeout 2 stat -c %Z -- "$@") $(timeout 2 stat -L -c %Z -- "$@"); do
		printf 'Changed=%s\t%s\n' "$seconds" "$origin"
	done
)

# FILE KEY: prints the value of each line `KEY = VALUE`.
client_setting() {
	client_text "$1" | sed -nE "s/^[[:space:]]*($2)[[:space:]]*=//p"
}

# Prints the files among the words on standard input, and the settings in the directories among them.
client_files() (
	set +f
	# Split at NULs, spaces, equals signs and quotes. Keep each absolute path once, except for kernel files, logs and keys.
	tr '\0 ="'"'" '[\n*]' | awk '/^\/./ && !/^\/(dev|proc|sys|var\/log)\/|\.(log|out|key|pem)$/ && !had[$0]++' | while read -r path; do
		case $path in /etc/?* | *conf*) set -- "$path"/*.yml "$path"/*.yaml "$path"/*.conf ;; *) set -- ;; esac
		for file in "$path" "$@"; do [ ! -f "$file" ] || printf '%s\n' "$file"; done
	done
)

# FILE: its text without comments; nothing of a binary file.
client_text() {
	timeout 2 head -c 262144 -- "$1" | LC_ALL=C grep -I . | sed -E 's/(^|[[:space:]])(#|;|\/\/).*//'
}

# SOURCE PORTS: prints each host that standard input has with one of these ports. Without ports, each word is a host. A client
# may listen on the same port, as a Kafka broker may on 9093.
client_hosts() {
	# An IPv6 address in brackets, or else a host name or an IPv4 address.
	host='(\[[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*\]|[A-Za-z0-9][A-Za-z0-9_.-]*)'
	if [ -n "$2" ]; then
		# Drop the settings for listening and advertising, which name the client itself.
		client_lines=$(sed -E 's/(listen|advertis|LISTEN|ADVERTIS)[A-Za-z_.-]*"? *[=:] *"?[^ "]*//g' | grep -E ":($2)") || exit 0
		printf '%s\n' "$client_lines" | grep -oE "$host:($2)([^A-Za-z0-9@]|\$)" | sed -E 's/:[0-9]+.?$//'
		printf '%s\n' "$client_lines" | client_portless_hosts "$2"
	else
		# Remove "scheme://user@" and the "v2:" of Ceph, pick out the addresses, and cut off their "/NUMBER" and ":PORT".
		sed -E 's/[a-z]+:\/\/([^@, ]*@)?//g; s/(^|[[,; ])v[0-9]:/ /g' | grep -oE "$host(:[0-9A-Fa-f:]+)?(/[0-9]+)?" | sed -E 's/\/.*//; s/^([^:]*|.*\]):[0-9]+$/\1/'
	fi | tr -d '[]' | awk '!had[$0]++ && ++n <= 20' | while read -r host; do
		printf 'Host=%s\t%s\n' "$(client_resolve "$host")" "$1"
	done
}

# PORTS: prints A and B of `A,B,C:PORT`, which use the default port. A word that does not resolve may be anything, and is left out.
client_portless_hosts() {
	sed -E 's/, +/,/g' | grep -oE '[][A-Za-z0-9_.:,@-]+=?' | grep -E ":($1)(,|]?\$)" | tr , '\n' |
		grep -xE '\[[0-9A-Fa-f:]+\]|\[?([0-9]+(\.[0-9]+){3}|[0-9]*[A-Za-z][A-Za-z0-9_.-]*)]?' | tr -d '[]' | head -n 20 |
		while read -r word; do client_resolve "$word"; done | awk 'NF > 1 || /:|^[0-9.]+$/ { print $1 }'
}

# HOST…: prints each with the addresses that this host resolves it to.
client_resolve() {
	for host; do
		printf %s "$host"
		case $host in *:*) ;; *[!0-9.]*) timeout 1 getent ahosts "$host" | awk '!had[$1]++ { printf " %s", $1 }' ;; esac
		echo
	done
}
