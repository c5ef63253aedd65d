# Tests that a server still accepts the other servers' certificates after its upgrade to 3.10; see reverse_lookup.ts.

# NODE UNIT CONFIG PEER…: refuses if the server would reject a PEER, which is the HOST:PORT of another server's election port.
# Reads: quorate_service_dir (from src/node/shell.ts).
zk_accepts_peers_in_3_10() (
	node=$1 unit=$2 config=$3
	shift 3
	# zk_next reads these three variables.
	zk_config=$(quorate_real_path "$config" read) || exit
	pid=$(quorate_pids java "$unit" "$quorate_service_dir" | head -n 1)
	zk_changes=''
	zk_needs_peer_addresses || exit 0

	fix="set ssl.quorum.allowReverseDnsLookup: \"true\" under options.settings, or add each server's IP address to its certificate"
	for peer; do
		zk_certificate_has_address "$peer"
		case $? in
		0) continue ;;
		1) finding="the certificate of ${peer%:*} does not name its IP address" ;;
		*) finding="$node cannot read the certificate at $peer with openssl, so it may not name that server's IP address" ;;
		esac
		quorate_refuse "$finding. ZooKeeper 3.10 on $node would reject such a server, because it makes no reverse DNS lookups" "$fix"
		exit
	done
)

# Succeeds if 3.10 accepts a connecting server only if its certificate names its IP address. In FIPS mode, which is the default,
# ZooKeeper does not verify that server's name at all.
zk_needs_peer_addresses() {
	zk_next_is sslQuorum true &&
		zk_next_is fips-mode false &&
		! zk_next_is ssl.quorum.hostnameVerification false &&
		! zk_next_is ssl.quorum.clientHostnameVerification false &&
		! zk_next_is ssl.quorum.allowReverseDnsLookup true
}

# KEY true|false: succeeds if the setting has this value at the next start, in any letter case.
zk_next_is() {
	zk_next "$1" | grep -qix "$2"
}

# HOST:PORT: succeeds if the certificate that this server presents names an IP address of HOST. 1: it does not. 2: unknown.
zk_certificate_has_address() (
	host=${1%:*} port=${1##*:}
	endpoint=$host:$port
	case $host in *:*) endpoint=[$host]:$port ;; esac
	certificate=$(SSL_CERT_FILE=/dev/null timeout 10 openssl s_client -connect "$endpoint" </dev/null 2>/dev/null | quorate_x509 2>/dev/null) || exit 2
	addresses=$(timeout 10 getent ahosts "$host" | cut -d ' ' -f 1 | sort -u)
	[ -n "$addresses" ] || exit 2

	# ZooKeeper compares the address with the common name only if the certificate has no alternative names.
	test_option=-checkhost
	if printf '%s\n' "$certificate" | quorate_x509 -noout -text | grep -q 'Subject Alternative Name'; then test_option=-checkip; fi
	for address in $addresses; do
		if printf '%s\n' "$certificate" | quorate_x509 -noout "$test_option" "$address" | grep -q 'does match'; then exit 0; fi
	done
	exit 1
)
