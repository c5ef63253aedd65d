# Handles a wildcard address in a server's own line of the server list; wildcard_address.ts explains why.

# CONFIG: prints the server.N lines of zoo.cfg and of its dynamic file. It starts no process, because every check calls it.
zk_list_of() {
	zk_dynamic=''
	while read -r zk_one || [ -n "$zk_one" ]; do
		case $zk_one in
		server.[0-9]*) zk_with_plain_id "$zk_one" ;;
		dynamicConfigFile[!A-Za-z]*/*) zk_dynamic=/${zk_one#*/} ;;
		esac
	done <"$1" || return
	[ -n "$zk_dynamic" ] || return 0
	while read -r zk_one || [ -n "$zk_one" ]; do
		case $zk_one in server.[0-9]*) zk_with_plain_id "$zk_one" ;; esac
	done <"${zk_dynamic%%[[:space:]]*}"
}

# LINE: prints this server.N line without zeros before the id.
# Reads: zk_plain_number (from zk_parse_number).
zk_with_plain_id() {
	set -- "${1#server.}"
	set -- "${1%%[!0-9]*}" "$1"
	zk_parse_number "$1"
	printf 'server.%s%s\n' "$zk_plain_number" "${2#"$1"}"
}

# LINE: sets zk_any to the address of this server.N line. Returns 1 unless that is 0.0.0.0 or [::], in any spelling.
zk_is_wildcard() {
	# Strip the key, and then the separator: `server.1 = 0.0.0.0:2888:3888` becomes `0.0.0.0:2888:3888`.
	zk_any=${1#"${1%%[!a-z0-9.]*}"}
	zk_any=${zk_any#"${zk_any%%[!=:[:blank:]]*}"}
	case $zk_any in
	0.0.0.0:*) zk_any=0.0.0.0 ;;
	\[*)
		zk_any=${zk_any#\[}
		case ${zk_any%%\]*} in *[!0:]*) return 1 ;; esac
		zk_any='[::]'
		;;
	*) return 1 ;;
	esac
}

# [ID]: sets zk_any to the first wildcard address in the list on standard input; with ID, only in that server's line. 1: none.
zk_find_wildcard() {
	while read -r zk_one; do
		case $zk_one in server.${1:-*}[!0-9]*) ! zk_is_wildcard "$zk_one" || return 0 ;; esac
	done
	return 1
}

# CONFIG: prints the wildcard address in any line of its list, or nothing.
# Reads: zk_any (from zk_is_wildcard).
zk_wildcard_of() {
	zk_list_of "$1" 2>/dev/null | { ! zk_find_wildcard '' || echo "$zk_any"; }
}

# HOST: /etc/hosts gives this name a loopback address, as Debian does for a host's own name.
zk_is_loopback_name() {
	# IP addresses and `localhost` do not count.
	case $1 in *:* | localhost) return 1 ;; *[!0-9.]*) ;; *) return 1 ;; esac
	case $(getent -s files ahostsv4 "$1" 2>/dev/null) in 127.*) ;; *) return 1 ;; esac
}

# ID [PID]: prints the name in that server's line of the list on standard input, if it is a loopback name and the list has other
# servers. A process in a container has its own /etc/hosts, which is not tested.
zk_own_loopback() {
	zk_own='' zk_alone=yes
	while read -r zk_one; do
		case $zk_one in "server.$1="*) zk_own=${zk_one#*=} ;; *) zk_alone='' ;; esac
	done
	[ -z "$zk_alone" ] && [ "/proc/${2:-self}/root/etc/hosts" -ef /etc/hosts ] && zk_is_loopback_name "${zk_own%%:*}" &&
		printf '%s\n' "${zk_own%%:*}"
}

# ID WILDCARD LINE…: prints the lines, with WILDCARD as the address of server ID. An empty WILDCARD changes nothing.
zk_with_wildcard() (
	id=$1 wildcard=$2
	shift 2
	for line; do
		# A line with several addresses (A|B) stays. Otherwise replace the IPv6 address in brackets, or the host before the colon.
		case ${wildcard:+$line} in
		"server.$id="*\|*) ;;
		"server.$id=["*) line="server.$id=$wildcard${line#*\]}" ;;
		"server.$id="*) line="server.$id=$wildcard:${line#*:}" ;;
		esac
		printf '%s\n' "$line"
	done
)

# CONFIG ID LINE…: prints a static list as server ID needs it in its own zoo.cfg. Its own line gets a wildcard if the file has one, if
# the other servers have one (zk_wildcard), or if the server would otherwise listen on loopback only.
# Reads: zk_wildcard (from plugins/zookeeper/configure_steps.ts).
zk_own_list() (
	set -f
	wildcard=$(zk_wildcard_of "$1") id=$2
	wildcard=${wildcard:-${zk_wildcard-}}
	shift 2
	for line; do
		case $line in "server.$id="*) host=${line#*=} ;; *) continue ;; esac
		[ -n "$wildcard" ] || ! zk_is_loopback_name "${host%%:*}" || wildcard=0.0.0.0
	done
	zk_with_wildcard "$id" "$wildcard" "$@"
)

# HOST: copies a list that the server at HOST has reported from standard input, with HOST in place of a wildcard address.
zk_addressed() {
	case $1 in localhost) cat; return ;; *:*) set -- "[$1]" ;; esac
	sed -E "s/^(server\.[0-9]+=)(0\.0\.0\.0|\[[0:]+\]):/\1$1:/"
}

# VERSION SERVERS: replaces the whole list of a dynamic ensemble. An incremental change would start from the leader's list, and
# send the leader's wildcard address to all servers.
# Reads: zk_text (from zk_record).
zk_replace_list() {
	# shellcheck disable=SC2086,SC2034
	zk_said=$(set -f; printf 'reconfig -v %s -members %s\n' "$1" "$(printf '%s\n' $2 | paste -sd , -)" | zk_cli)
	zk_await_record || return
	# If the list still has the old version, the change has failed.
	case $zk_text in *"version=$1"*) zk_complain ;; esac
}
