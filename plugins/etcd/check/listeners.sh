# Finds the address at which the node check can ask this node's etcd.

# ADDRESS PORT URL: sets etcd_endpoint to where the process listens: the node's own address if possible, because a certificate may
# not name 127.0.0.1; otherwise its first listen URL, as for a package's default that listens on localhost.
# Reads: etcd_config (from the caller); etcd_turns_on (from plugins/etcd/check/check.ts); etcd_urls (from etcd_effective).
# Reads: pid (from etcd_nested).
etcd_listens() {
	etcd_endpoint=$3
	# Quorate has yet to turn TLS on (settings/tls_transition.ts), which it does through the environment file.
	case ${etcd_turns_on-}:$etcd_config:$etcd_urls in
	*https:*) ;;
	yes::*) ! grep -q '^[[:space:]]*ETCD_LISTEN_CLIENT_URLS' env.out || etcd_endpoint=http:${3#https:} ;;
	esac
	! etcd_listens_as_advertised "$1" || return 0
	case ,$etcd_urls in *"//$1:$2"* | *"//[$1]:$2"* | *"//0.0.0.0:$2"* | *"//[::]:$2"*) return ;; esac
	# A config file may have been edited since the process was started.
	if [ -n "$etcd_config" ]; then
		[ -n "$etcd_urls" ] && ! quorate_listens "$pid" "$1" "$2" || return 0
	fi
	etcd_endpoint=${etcd_urls%%,*} etcd_endpoint=${etcd_endpoint:-http://localhost:2379}
}

# ADDRESS: sets etcd_endpoint to an https URL that the member advertises and serves on this host, unless the node's address is one.
# Its certificate need not name any other host. A URL of another host, such as a load balancer, could reach another member.
# Reads: etcd_advertised, etcd_urls (from etcd_effective); pid (from etcd_nested).
# Reads: etcd_at (from etcd_leads_here); quorate_port (from quorate_endpoint).
etcd_listens_as_advertised() {
	case ,$etcd_advertised in *,https://*) ;; *) return 1 ;; esac
	case ,$etcd_advertised in *",https://$1:"* | *",https://[$1]:"*)
		case $etcd_urls in *"//$1:"* | *"//[$1]:"* | *//0.0.0.0:* | *'//[::]:'*) return 1 ;; esac
		;;
	esac
	for etcd_url in $(printf '%s\n' "$etcd_advertised" | tr , ' '); do
		case $etcd_url in https://*) etcd_leads_here "$etcd_url" || continue ;; *) continue ;; esac
		! quorate_listens "$pid" "$etcd_at" "$quorate_port" || { etcd_endpoint=${etcd_url%/} && return 0; }
	done
	return 1
}

# URL: succeeds if its host is this one, and sets etcd_at to that address. An IPv6 address is not compared, and always counts.
# Reads: quorate_host (from quorate_endpoint).
etcd_leads_here() {
	quorate_endpoint "$1"
	etcd_at=$(quorate_address "$quorate_host")
	case $etcd_at in
	'') return 1 ;;
	127.* | *:*) ;;
	*) etcd_addresses | grep -qxF -- "$etcd_at" ;;
	esac
}

# Prints the addresses of this host: IPv4 with dots, IPv6 as 32 hexadecimal digits. `nonlocal`: a process may bind to any address.
etcd_addresses() {
	# In this table, a line "/32 host LOCAL" follows the line with each of the host's own addresses.
	sed -n '/\/32 host LOCAL/{g;s/^.* //p;};/--/h' /proc/net/fib_trie || return
	[ ! -e /proc/net/if_inet6 ] || while read -r value _; do echo "$value"; done </proc/net/if_inet6
	for key in ipv4 ipv6; do
		if read -r value <"/proc/sys/net/$key/ip_nonlocal_bind" && [ "$value" = 1 ]; then echo nonlocal; fi
	done
}

# Corrects etcd_endpoint if the process does not listen there. An HTTP answer of the member shows that it does.
# Reads: etcd_advertised, etcd_urls (from etcd_effective); quorate_host, quorate_port (from quorate_endpoint).
# Reads: quorate_real (from quorate_listens_elsewhere).
etcd_listens_elsewhere() {
	read -r line <gateway.err
	case $line in HTTP/* | 'authentication is on' | 'no leader') return 1 ;; esac
	quorate_endpoint "$etcd_endpoint"
	# shellcheck disable=SC2046
	quorate_listens_elsewhere "$quorate_host" "$quorate_port" $(echo "$etcd_advertised,$etcd_urls" | sed -E 's#https?://##g;s#[/,]# #g') &&
		etcd_endpoint=${etcd_endpoint%%:*}://$quorate_real
}
