# Tests whether two members trust each other, with the files and from the host of the one that connects; see peer_trust.ts.

# URL CA CERT KEY [ADDRESS]: sends one request to a peer port, from ADDRESS. Prints `accepted`, `silent`, `closed`, or the reason for
# a failed handshake. With TLS 1.3, a client learns only from the reply that its certificate was rejected.
# Reads: quorate_host, quorate_port (from quorate_endpoint).
etcd_call_peer() (
	ca=$2 cert=$3 key=$4 address=${5-}
	quorate_endpoint "$1"
	case $quorate_host in *:*) endpoint="[$quorate_host]:$quorate_port" ;; *) endpoint=$quorate_host:$quorate_port ;; esac
	case $address in *:*) address="[$address]" ;; esac
	# The peer port keeps the connection open for 5 s after its answer, so the client is ended then.
	reply=$(printf 'GET /version HTTP/1.0\r\n\r\n' | {
		(
			read -r self _ </proc/self/stat && echo "$self"
			quorate_exec_tls 5 "$cert" "$key" -connect "$endpoint" ${address:+-bind "$address:0"} -quiet \
				-partial_chain -verify_return_error -CAfile "$ca"
		)
		echo "quorate-exit $?"
	} 2>&1 | { read -r client && sed '/^HTTP\/1/q' && kill "$client" 2>/dev/null; } | tr -d '\000\r')
	case $reply in *HTTP/1*) echo accepted && exit ;; esac
	# The words before `alert` differ between releases of OpenSSL: `sslv3`, `tlsv13` or `ssl/tls`.
	printf '%s\n' "$reply" | sed -nE 's/^verify error:num=[0-9]+://p;s/.* alert ([^:]*):.*/\1/p;s/^(Could not (open|read) .*)/\1/p' |
		head -n 1 | grep . && exit
	case $reply in
	*'quorate-exit 124' | *'quorate-exit 137') echo silent ;;
	*'verify return:1'*) echo closed ;;
	*) echo silent ;;
	esac
)

# URL CA CERT KEY [ADDRESS]: like etcd_call_peer. etcd checks its revocation list and the caller's address after the handshake, and
# then closes the connection without an alert. So does a member that is exiting, but it accepts no second connection.
etcd_peer_verdict() (
	verdict=$(etcd_call_peer "$@")
	if [ "$verdict" = closed ]; then etcd_call_peer "$@"; else printf '%s\n' "$verdict"; fi
)

# VERDICT CA CERT: prints what probably helps after a rejection, with the setting that decides it.
etcd_trust_advice() (
	verdict=$1 ca=$2 cert=$3
	if [ "$verdict" = closed ]; then
		echo "check that the peer can read its peer-crl-file, and that the file does not revoke $cert. The certificate must also name the address from which this host connects, unless the peer has peer-skip-client-san-verification"
	elif quorate_x509 -noout -purpose -in "$cert" 2>/dev/null | grep -qx 'SSL client : No'; then
		echo "have $cert signed for clientAuth too, or give etcd a certificate with that usage in peer-client-cert-file"
	elif [ "$verdict" = 'bad certificate' ] && quorate_read "$cert" | openssl verify -partial_chain -CAfile "$ca" >/dev/null 2>&1; then
		echo "check that the peer's peer-cert-allowed-cn or peer-cert-allowed-hostname permits $cert, and that its peer-trusted-ca-file has the CA"
	else
		echo "have the peer certificates of both hosts signed by the CA of the members, each for its own address, and put that CA into $ca"
	fi
)

# Refuses unless the member at etcd_url and this node trust each other. The member may have several URLs, with `|` between them, of
# which one has to work.
# Reads: caller_address, caller_cert, caller_key (from plugins/etcd/certs/peer_trust.ts); etcd_url (from etcd_reaches_one).
# Reads: node, peer_ca, peer_cert, peer_key (from the caller).
etcd_trusted() (
	cert=${caller_cert:-$peer_cert} key=${caller_key:-$peer_key} why=''
	for url in $(printf '%s\n' "$etcd_url" | tr '|' ' '); do
		case $url in https:*) ;; *) exit 0 ;; esac
		verdict=$(etcd_peer_verdict "$url" "$peer_ca" "$cert" "$key" "${caller_address-}")
		case $verdict in
		accepted) exit 0 ;;
		silent) ;;
		*) why=$verdict ;;
		esac
	done
	# A member that is busy, or has just gone, proves nothing.
	[ -n "$why" ] || { echo "the member at $etcd_url did not answer $node: it was not seen whether it trusts $cert"; exit 0; }
	authority=$(quorate_x509 -noout -subject -in "$peer_ca" 2>/dev/null | sed 's/^subject= *//')
	quorate_refuse "$node and the member at $etcd_url do not trust each other ($(etcd_verdict_text "$why")): $cert is $(etcd_signer "$cert"), and $peer_ca on $node holds the CA $authority" \
		"$(etcd_trust_advice "$why" "$peer_ca" "$cert")"
)

# NODE URL CA CERT KEY [ADDRESS]: on the voter NODE, fails if the learner at URL rejects its connection.
etcd_accepts() (
	node=$1 url=$2 ca=$3 cert=$4
	shift
	command -v openssl >/dev/null || { quorate_warn "no openssl on $node: it was not seen whether $url accepts its connections"; exit 0; }
	verdict=$(etcd_peer_verdict "$@")
	case $verdict in
	accepted) ;;
	silent | 'Could not'*) quorate_warn "it was not seen whether $url trusts $cert of $node ($verdict)" ;;
	*) quorate_fail "$node cannot connect to the learner at $url ($(etcd_verdict_text "$verdict")), so it gets no vote: $(etcd_trust_advice "$verdict" "$ca" "$cert")" ;;
	esac
)

# VERDICT
etcd_verdict_text() {
	if [ "$1" = closed ]; then echo 'the connection is closed after the handshake'; else printf '%s\n' "$1"; fi
}

# FILE: prints "signed by" and the issuer of a certificate.
etcd_signer() {
	quorate_x509 -noout -issuer -in "$1" 2>/dev/null | sed 's/^issuer= */signed by /' | grep . || echo "no certificate"
}
