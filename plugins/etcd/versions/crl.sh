# Reads the format of certificate revocation lists, for the node check; see crl.ts.

# FILE…: reports a certificate revocation list that etcd 3.6 cannot read (versions/crl.ts).
etcd_check_crl() {
	for etcd_crl; do
		[ -f "$etcd_crl" ] || continue
		read -r line <"$etcd_crl"
		case $line in -----BEGIN*) tell crl "pem $etcd_crl" && continue ;; esac
		# shellcheck disable=SC2046
		! etcd_is_first_crl_version $(od -An -v -tu1 -N 16 -- "$etcd_crl") || tell crl "v1 $etcd_crl"
	done
}

# BYTE…: DER starts with two nested sequences. Version 2 has an integer next, and version 1 has none.
etcd_is_first_crl_version() {
	for _ in 1 2; do
		[ $# -gt 6 ] && [ "$1" = 48 ] && [ "$2" -le 132 ] || return
		shift $(($2 > 128 ? $2 - 126 : 2))
	done
	[ "$1" != 2 ]
}
