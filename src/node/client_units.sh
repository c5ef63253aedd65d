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

client_unit() {
	shown=$(timeout 3 systemctl show -p Type -p ActiveState -p SubState -p Result -p ExecMainStatus -p UnitFileState -p MainPID \
		-p Requires -p BindsTo -p PartOf -p Wants -p After -p ExecStart -p Environment -p EnvironmentFiles -- "$1") || return
	printf '\nUnit=%s\n' "$1"
	printf '%s\n' "$shown" | grep -E '^(Type|ActiveState|SubState|Result|ExecMainStatus|UnitFileState|Requires|BindsTo|PartOf|Wants|After)='
	# shellcheck disable=SC2254
	case $1 in $client_pattern)
		echo Declared=yes
		client_text "$client_file" | sed -nE "s/^[[:space:]]*($client_key)[[:space:]]*=//p" | client_hosts "$client_file" ''
		return 0
		;;
	esac
	settings=$(printf '%s\n' "$shown" | grep -E '^(ExecStart|Environment|EnvironmentFiles)=')
	printf '%s\n' "$settings" | tr ' ' '\n' | client_hosts 'its unit' "$client_ports"
	# A start script may add the name of a file. The addresses among the arguments of the process are those of its last start.
	main=$(printf '%s\n' "$shown" | sed -n 's/^MainPID=//p')
	{ printf '%s\n' "$settings" && cat "/proc/$main/cmdline"; } | tr '\0 ="'"'" '[\n*]' | client_files | head -n 30 | while read -r file; do
		client_text "$file" | client_hosts "$file" "$client_ports"
	done
}

# Prints the files among the words on standard input, and the settings in the directories among them.
client_files() (
	set +f
	awk '/^\/./ && !/^\/(dev|proc|sys|var\/log)\/|\.(log|out|key|pem)$/ && !had[$0]++' | while read -r path; do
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
	host='(\[[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*\]|[A-Za-z0-9][A-Za-z0-9_.-]*)'
	if [ -n "$2" ]; then
		sed -E 's/(listen|advertis|LISTEN|ADVERTIS)[A-Za-z_.-]*"? *[=:] *"?[^ "]*//g' | grep -oE "$host:($2)([^A-Za-z0-9@]|\$)" | sed -E 's/:[0-9]+.?$//'
	else
		sed -E 's/(^|[[, ])v[0-9]:/ /g' | grep -oE "$host(:[0-9A-Fa-f:]+)?(/[0-9]+)?" | sed -E 's/\/.*//; s/^([^:]*|.*\]):[0-9]+$/\1/'
	fi | tr -d '[]' | awk '!had[$0]++ && ++n <= 20' | while read -r host; do
		printf 'Host=%s\t%s\n' "$(client_resolve "$host")" "$1"
	done
}

# HOST…: prints each with the addresses that this host resolves it to.
client_resolve() {
	for host; do
		printf %s "$host"
		case $host in *:*) ;; *[!0-9.]*) timeout 1 getent ahosts "$host" | awk '!had[$1]++ { printf " %s", $1 }' ;; esac
		echo
	done
}
