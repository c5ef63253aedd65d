# Checks a node for known reasons why etcd would not start or not reach the members: ports, paths, network and certificates.

# Reads: client, peer (from the caller); quorate_port (from quorate_endpoint).
etcd_ports_free() {
	quorate_endpoint "$client" && set -- "$quorate_port" && quorate_endpoint "$peer" && quorate_ports_free etcd "$quorate_port" "$1"
}

# Refuses a unit that runs etcd in a container, with discovery, or with another data directory. Sets etcd_list to the words of its
# command, and etcd_flags to its flags.
# Reads: dir, node, unit (from etcd_try); nl (from etcd_read_unit).
etcd_data_there() {
	etcd_read_unit || return
	etcd_list=$(etcd_words | tr '\000' '\n')
	etcd_flags=$nl$(printf '%s\n' "$etcd_list" | tr '\n' '\000' | etcd_told)$nl
	# Such a process is no child of the unit, so the test start could not confine it.
	for etcd_word in $etcd_list; do
		case ${etcd_word##*/} in docker | podman | nerdctl | ctr | systemd-run | machinectl)
			quorate_refuse "$unit on $node starts etcd by $etcd_word, in a container or another unit" "set options.container to true, or let $unit run etcd itself"
			return
			;;
		esac
	done
	etcd_next_settings=$etcd_flags etcd_config='' etcd_where="$unit and from the files that it reads"
	if etcd_pick "$etcd_flags" --config-file; then
		etcd_config=$value
		[ -r "$etcd_config" ] || return 0
		etcd_next_settings=$nl$(etcd_config_told "$etcd_config")$nl etcd_where=$etcd_config
	fi
	# etcd does not start with a list of members beside discovery, and a member that joins needs that list.
	for etcd_word in ETCD_DISCOVERY ETCD_DISCOVERY_SRV ETCD_DISCOVERY_ENDPOINTS; do
		value=''
		[ -n "$etcd_config" ] || etcd_value "$etcd_word"
		case $etcd_next_settings in *"$nl$etcd_word="[!"$nl"]*) ;; *) [ -n "$value" ] || continue ;; esac
		# The operator searches for the setting as it is written.
		etcd_key=$(printf '%s\n' "${etcd_word#ETCD_}" | tr A-Z_ a-z-)
		if [ -n "$etcd_config" ]; then etcd_word=$etcd_key; elif etcd_pick "$etcd_flags" "--$etcd_key"; then etcd_word=--$etcd_key; fi
		quorate_refuse "$unit on $node has etcd find its cluster by discovery ($etcd_word), and so it cannot join by a list of members" \
			"remove that setting from $etcd_where: only the first start of a cluster needs it" "$etcd_word"
		return
	done
	etcd_pick "$etcd_next_settings" ETCD_DATA_DIR
	# Only the test start can show where a relative or a default directory is.
	case $value in /*) ;; *) return 0 ;; esac
	[ "$(readlink -m -- "$value")" = "$(readlink -m -- "$dir")" ] ||
		quorate_refuse "$unit lets etcd on $node keep its data in $value, not in $dir" "name the same place in options.dataDir and in $unit"
}

# A member that joins asks another one for the member list, at its peer URL. Each checks the other's certificate.
# Reads: peers (from the caller); quorate_peer (from quorate_reaches_one).
# shellcheck disable=SC2046 # Each URL is a word.
etcd_reaches_one() {
	quorate_reaches_one "member at its peer URL: $peers" members $(printf '%s\n' "$peers" | tr , ' ') || return
	case $quorate_peer in https:*) etcd_url=$quorate_peer && etcd_trusted ;; esac
}

# The member at etcd_url and this node trust each other. With TLS 1.3, a client learns only from the reply that its certificate
# was rejected.
# Reads: etcd_url (from etcd_reaches_one); node (from etcd_pod_try or etcd_try).
# Reads: peer, peer_ca, peer_cert, peer_key (from the caller); quorate_port (from quorate_endpoint).
etcd_trusted() {
	command -v openssl >/dev/null || { echo "no openssl on $node: it was not seen whether members trust its certificate"; return 0; }
	[ -n "$peer_cert" ] || return 0
	case $quorate_host in *:*) quorate_host="[$quorate_host]" ;; esac
	# The peer port keeps the connection open for 5 s after its answer, so the client is ended then.
	etcd_reply=$(printf 'GET /version HTTP/1.0\r\n\r\n' | (
		read -r self _ </proc/self/stat && echo "$self"
		quorate_exec_tls 5 "$peer_cert" "$peer_key" -connect "$quorate_host:$quorate_port" -quiet \
			-partial_chain -verify_return_error -CAfile "$peer_ca" 2>&1
	) | { read -r client && sed '/^HTTP\/1/q' && kill "$client" 2>/dev/null; } | tr -d '\000\r')
	case $etcd_reply in *HTTP/1*) return 0 ;; esac
	etcd_why=$(printf '%s\n' "$etcd_reply" | sed -nE 's/^verify error:num=[0-9]+://p;s/.*:(tls[^:]*|sslv3)? ?alert ([^:]*):.*/\2/p;s/^(Could not (open|read) .*)/\1/p' | head -n 1)
	# A member that is busy, or has just gone, proves nothing.
	[ -n "$etcd_why" ] || { echo "the member at $etcd_url did not answer $node: it was not seen whether it trusts $peer_cert"; return 0; }
	quorate_refuse "$node and the member at $etcd_url do not trust each other ($etcd_why): $peer_cert is $(etcd_signer "$peer_cert"), and $peer_ca on $node holds the CA $(quorate_x509 -noout -subject -in "$peer_ca" 2>/dev/null | sed 's/^subject= *//')" \
		"have $peer_cert on $node signed by the CA of the members, for the address in $peer, and put that CA into $peer_ca"
}

# FILE: prints "signed by" and the issuer of a certificate.
etcd_signer() {
	quorate_x509 -noout -issuer -in "$1" 2>/dev/null | sed 's/^issuer= */signed by /' | grep . || echo "no certificate"
}

# FILE URL: the certificate names the host of that URL, and has not expired. The test start reports an unreadable one.
# Reads: node (from the caller); quorate_host (from quorate_endpoint).
etcd_certified() {
	[ -n "$1" ] || return 0
	quorate_endpoint "$2"
	case $quorate_host in *:*) etcd_check=-checkip ;; *[!0-9.]*) etcd_check=-checkhost ;; *) etcd_check=-checkip ;; esac
	etcd_match=$(quorate_x509 -noout "$etcd_check" "$quorate_host" -in "$1" 2>/dev/null)
	# Beside IP addresses, OpenSSL takes the common name for a host name. Go does not.
	[ "$etcd_check" = -checkip ] || case $(quorate_x509 -noout -ext subjectAltName -in "$1" 2>/dev/null) in
	*DNS:*) ;;
	*'IP Address:'*) etcd_match='NOT match' ;;
	esac
	case $etcd_match in
	'') quorate_x509 -noout -in "$1" 2>/dev/null || return 0 ;;
	*"NOT match"*)
		quorate_refuse "the certificate $1 of $node does not name $quorate_host, but $(quorate_x509 -noout -ext subjectAltName -in "$1" 2>/dev/null | sed -n 's/^ *//;2p' | grep . || echo nothing)" \
			"have it signed for $quorate_host by the CA of the members"
		return
		;;
	esac
	quorate_x509 -noout -checkend 0 -in "$1" >/dev/null || quorate_refuse "the certificate $1 of $node has expired" "renew it"
}

# NODE URL FILE…: the same for each of these certificates.
etcd_all_certified() (
	node=$1 url=$2
	shift 2
	for file; do etcd_certified "$file" "$url" || exit; done
)
