# shellcheck shell=sh
# Checks a member's certificates before TLS is turned on; see tls_transition.ts.

# UNIT HOST USE CA CERT KEY: the key fits the certificate, which is valid for USE (server, peer or client) and for HOST.
etcd_tls_usable() (
	user=$(sv_value "$1" User) host=$2 use=$3 ca=$4 cert=$5 key=$6
	command -v openssl >/dev/null || { quorate_fail "turning TLS on needs openssl: install it"; exit; }
	# Only Quorate reads the client's files.
	[ "$use" != client ] || user=root
	for file in "$ca" "$cert" "$key"; do
		[ -e "$file" ] || { quorate_fail "there is no $file: copy it there, or set options.tls.issue"; exit; }
		# shellcheck disable=SC2016
		runuser -u "${user:-root}" -- sh -c 'test -r "$0"' "$file" || { quorate_fail "the user $user cannot read $file"; exit; }
	done
	[ "$(quorate_x509 -noout -pubkey -in "$cert" 2>&1)" = "$(openssl pkey -pubout -passin pass: -in "$key" 2>/dev/null)" ] ||
		{ quorate_fail "$key is not the key of the certificate $cert"; exit; }
	for purpose in server client; do
		[ "$use" = peer ] || [ "$use" = "$purpose" ] || continue
		set -- -partial_chain -CAfile "$ca" -untrusted "$cert" -purpose "ssl$purpose"
		[ "$purpose" = client ] || set -- "$@" "$(etcd_name_check "$host")" "$host"
		why=$(openssl verify "$@" "$cert" 2>&1) && continue
		quorate_fail "$cert is not a valid $purpose certificate for $host: $(printf '%s\n' "$why" | sed -n 's/^error [0-9]* at.*: *//p' | head -n 1)"
		exit
	done
)

# HOST: prints the option with which openssl checks that a certificate names it.
etcd_name_check() {
	case $1 in *:*) echo -verify_ip ;; *[!0-9.]*) echo -verify_hostname ;; *) echo -verify_ip ;; esac
}

# CA CERT KEY URL...: this node can call each of these peers. Both ends check the other's certificate and address.
etcd_tls_calls() (
	ca=$1 cert=$2 key=$3
	shift 3
	for url; do
		place=${url#https://}
		host=$(printf '%s\n' "${place%:*}" | tr -d '[]')
		printf 'GET /version HTTP/1.0\r\n\r\n' | quorate_exec_tls 10 "$cert" "$key" -connect "$place" -quiet -partial_chain -verify_return_error \
			"$(etcd_name_check "$host")" "$host" -CAfile "$ca" 2>/dev/null | grep -q '^HTTP/1' && continue
		quorate_fail "no TLS connection to the peer $url with $cert: check that each end trusts the other's certificate; \`quorate explain NODE\` quotes the peer's errors"
		exit
	done
)
