# Tests the TLS handshake between two members, with their own certificates. Only the reason for a failure leaves the host.

# HOST PORT CA CERT KEY [VERIFIES]: exits with 1 if the handshake fails, and with 2 if the result proves nothing. VERIFIES is `verifies`
# of the plugin's TlsPort.
peer_handshake() (
	host=$1 port=$2 ca=$3 cert=$4 key=$5 verifies=${6-}
	case $host in *:*) endpoint="[$host]:$port" ;; *) endpoint=$host:$port ;; esac
	# With TLS 1.3, a client learns only after the handshake that its certificate was rejected.
	said=$(sleep 0.5 | quorate_exec_tls 3 "$cert" "$key" -connect "$endpoint" -partial_chain -CAfile "$ca" 2>&1 | tr -d '\000\r')
	case $said in *'BEGIN CERTIFICATE'*) ;; *) exit 2 ;; esac

	error=$(printf '%s\n' "$said" | sed -nE 's/^verify error:num=[0-9]+://p' | head -n 1)
	if [ -n "$error" ]; then
		echo "$ca does not verify the peer's certificate: $error" >&2
		exit 1
	fi
	if [ -n "$verifies" ] && ! printf '%s\n' "$said" | peer_certificate_names "$host" "$verifies"; then
		names=$(printf '%s\n' "$said" | openssl x509 -noout -text | sed -nE '/Subject Alternative Name/{n;s/(^|,) *[A-Za-z ]+:/\1 /g;s/^ //;p;}')
		echo "the peer's certificate is for ${names:-no address}, not for the address of that peer" >&2
		exit 1
	fi
	alert=$(printf '%s\n' "$said" | sed -nE 's/.* alert ([^:]*):.*/\1/p' | head -n 1)
	case $alert in *certificate* | *'unknown ca'*)
		if quorate_read "$cert" | openssl x509 -noout -purpose | grep -qx 'SSL client : No'; then alert='its usage lacks clientAuth'; fi
		echo "the peer rejects $cert: $alert" >&2
		exit 1
		;;
	esac
)

# HOST VERIFIES: fails only if openssl says that the certificate on standard input is not for HOST.
peer_certificate_names() (
	host=$1 verifies=$2
	certificate=$(cat)
	case $host in *:*) check=-checkip ;; *[!0-9.]*) check=-checkhost ;; *) check=-checkip ;; esac
	printf '%s\n' "$certificate" | openssl x509 -noout "$check" "$host" | grep -q 'does NOT match' || exit 0
	[ "$verifies" = addressOrItsName ] || exit 1
	# This prints the address in numbers, and then its names.
	for name in $(timeout 1 getent hosts "$host"); do
		if printf '%s\n' "$certificate" | peer_certificate_names "$name" address; then exit 0; fi
	done
	exit 1
)
