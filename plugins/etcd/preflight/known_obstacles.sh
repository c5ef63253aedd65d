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

# A member that joins asks another one for the member list, at its peer URL. It needs the trust of every member, because each may
# lead later.
# Reads: node, peer_cert, peers (from the caller).
# shellcheck disable=SC2046 # Each URL is a word.
etcd_reaches_one() {
	quorate_reaches_one "member at its peer URL: $peers" members $(printf '%s\n' "$peers" | tr ',|' '  ') || return
	case $peers in *https:*) [ -n "$peer_cert" ] || return 0 ;; *) return 0 ;; esac
	command -v openssl >/dev/null || { echo "no openssl on $node: it was not seen whether members trust its certificate"; return 0; }
	for etcd_url in $(printf '%s\n' "$peers" | tr , ' '); do
		etcd_trusted || return
	done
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
