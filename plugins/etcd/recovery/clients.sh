# Queries the temporary etcd of a recovery; see clients.ts.

# DIR: sets etcd_tls_flags for an etcd that runs in DIR as the chosen user. A client may be known only by its certificate.
# Reads: etcd_temporary_ca, etcd_temporary_cert, etcd_temporary_key (from plugins/etcd/recovery/clients.ts).
etcd_temporary_tls() {
	etcd_tls_flags=${etcd_temporary_ca:+--client-cert-auth}
	for etcd_pair in "cert-file=${etcd_temporary_cert-}" "key-file=${etcd_temporary_key-}" "trusted-ca-file=${etcd_temporary_ca-}"; do
		[ -n "${etcd_pair#*=}" ] || continue
		(umask 077 && quorate_read "${etcd_pair#*=}" >"$1/${etcd_pair%%=*}") || return
		etcd_tls_flags="$etcd_tls_flags --${etcd_pair%%=*}=/proc/self/cwd/${etcd_pair%%=*}"
	done
}

# ARGUMENT…: runs etcdctl against the temporary etcd, with the configured credentials.
# Reads: etcd_temporary_cert, etcd_temporary_client (from plugins/etcd/recovery/clients.ts).
etcd_ask_temporary() (
	# The member's certificate does not name the temporary address.
	[ -z "${etcd_temporary_cert-}" ] || export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true
	etcd_client "$etcd_temporary_client" --command-timeout=60s "$@" 2>&1
)

# Sets etcd_loaded_revision once. Quorate could not add members to a new cluster that rejects its credentials.
etcd_query_temporary() {
	# This alarm blocks all writes, and so the revocation of leases. Members have differed, but the new cluster has the data of only one.
	case $(etcd_ask_temporary alarm list -w simple) in
	*alarm:CORRUPT*) etcd_ask_temporary alarm disarm >/dev/null && echo "note: the data had the alarm CORRUPT, and its alarms were cleared" ;;
	esac
	etcd_said=$(etcd_ask_temporary get quorate --keys-only -w json) || {
		quorate_fail "etcd has loaded the data, but Quorate cannot query it: $(printf '%s\n' "$etcd_said" | tail -n 1);" \
			"the options ctlEnv and tls must have credentials that were valid when this data was written"
		return
	}
	etcd_loaded_revision=${etcd_loaded_revision:-$(etcd_number revision "$etcd_said")}
}
