# Tests the names in the servers' certificates; see name_tests.ts. VERIFIER describes the server that would verify them. REQUIRED
# has words of verified_names.ts: ip, ip-or-cn or host.

# VERIFIER REQUIRED PEER…: refuses if VERIFIER would reject a PEER, which is the HOST:PORT of another server's election port.
zk_accepts_peers() (
	verifier=$1 required=$2
	shift 2
	for peer; do
		host=${peer%:*} endpoint=$peer
		case $host in *:*) endpoint=[$host]:${peer##*:} ;; esac
		addresses=$(zk_addresses_of "$host")
		certificate=$(SSL_CERT_FILE=/dev/null timeout 8 openssl s_client -connect "$endpoint" </dev/null 2>/dev/null | quorate_x509 2>/dev/null)
		if [ -z "$certificate" ] || [ -z "$addresses" ]; then
			quorate_refuse "$verifier verifies the names in certificates, but openssl cannot read the certificate at $peer" \
				"install openssl, and check that $peer can be reached"
			exit
		fi
		zk_has_names "$verifier" "$required" "$host" "$addresses" "$certificate" || exit
	done
)

# VERIFIER REQUIRED HOST CONFIG STORE: refuses if VERIFIER would reject the certificate in STORE, the key store of this node. Its
# connections may come from any of its addresses, and its own name may resolve to loopback.
zk_is_accepted() (
	verifier=$1 required=$2 host=$3
	certificate=$(zk_certificate_in "$4" "$5" 2>/dev/null)
	# The first expression prints the IPv4 addresses, and the second puts colons into the IPv6 addresses.
	addresses=$({
		zk_addresses_of "$host"
		zk_host_addresses | sed -nE -e 's/.*\|-- //p' -e '/^[0-9a-f]{32} /{s/ .*//;s/..../&:/g;s/:$//p;}'
	} | grep -vE '^(127\.|[0:]*1$)')
	if [ -z "$certificate" ] || [ -z "$addresses" ]; then
		quorate_warn "the names in $5 were not tested"
		exit
	fi
	zk_has_names "$verifier" "$required" "$host" "$addresses" "$certificate"
)

# HOST: prints its IP addresses without their zones, because openssl reports a match for any text that is no address.
zk_addresses_of() {
	timeout 8 getent ahosts "$1" | sed 's/[ %].*//' | sort -u
}

# CONFIG STORE: prints the certificate of the key in STORE. The password of a Java key store comes from CONFIG.
# Reads: listed (from zk_list_store).
zk_certificate_in() (
	# zk_list_store reads these two variables.
	zk_config=$1 zk_changes=''
	store=$2
	if grep -q -e '-----BEGIN' -- "$store"; then
		quorate_read "$store" | quorate_x509
	elif zk_list_store ssl.quorum.keyStore "$store"; then
		printf '%s\n' "$listed" | sed -n '/PrivateKeyEntry/,$p' | quorate_x509
	fi
)

# VERIFIER REQUIRED HOST ADDRESSES CERTIFICATE: refuses unless the certificate of HOST has what is required.
zk_has_names() (
	verifier=$1 required=$2 host=$3 addresses=$4 certificate=$5
	for requirement in $required; do
		lacks='its IP address' setting=ssl.quorum.clientHostnameVerification=false candidates=$addresses test_option=-checkip
		case $requirement in
		host)
			lacks=$host setting=ssl.quorum.hostnameVerification=false candidates=$host
			case $host in *:*) ;; *[!0-9.]*) test_option=-checkhost ;; esac
			;;
		ip-or-cn)
			setting=ssl.quorum.allowReverseDnsLookup=true
			printf '%s\n' "$certificate" | quorate_x509 -noout -text | grep -q 'Subject Alternative Name' || test_option=-checkhost
			;;
		esac
		for candidate in $candidates; do
			if printf '%s\n' "$certificate" | quorate_x509 -noout "$test_option" "$candidate" 2>/dev/null | grep -q 'does match'; then continue 2; fi
		done
		quorate_refuse "the certificate of $host does not name $lacks, so $verifier would reject that server" \
			"give each server a certificate with its host name and its IP address; or set $setting, under options.settings or in zoo.cfg"
		exit
	done
)
