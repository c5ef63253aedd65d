# Queries the temporary etcd of a recovery; see clients.ts.

# DIR: copies the member's TLS files into DIR, and sets etcd_tls_flags for an etcd that runs there as the chosen user. The temporary
# etcd needs TLS, because a client may be known only by its certificate.
# Reads: etcd_temporary_ca, etcd_temporary_cert, etcd_temporary_key (from plugins/etcd/recovery/clients.ts).
etcd_temporary_tls() {
	tls_dir=$1
	etcd_tls_flags=${etcd_temporary_ca:+--client-cert-auth}
	for tls_pair in "cert-file=${etcd_temporary_cert-}" "key-file=${etcd_temporary_key-}" "trusted-ca-file=${etcd_temporary_ca-}"; do
		tls_flag=${tls_pair%%=*} tls_source=${tls_pair#*=}
		if [ -z "$tls_source" ]; then continue; fi
		# Each copy is named after its flag.
		(
			umask 077
			quorate_read "$tls_source" >"$tls_dir/$tls_flag"
		) || return
		etcd_tls_flags="$etcd_tls_flags --$tls_flag=/proc/self/cwd/$tls_flag"
	done
}

# ARGUMENT…: runs etcdctl against the temporary etcd, with the configured credentials.
# Reads: etcd_temporary_cert, etcd_temporary_client (from plugins/etcd/recovery/clients.ts).
etcd_ask_temporary() (
	# The member's certificate does not name the temporary address.
	[ -z "${etcd_temporary_cert-}" ] || export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true
	etcd_client "$etcd_temporary_client" --command-timeout=60s "$@" 2>&1
)

# Clears the alarm CORRUPT, and fails unless the temporary etcd accepts Quorate's credentials, without which no member could be added.
# The first call sets etcd_loaded_revision.
etcd_query_temporary() {
	# This alarm blocks all writes, and so the revocation of leases. Members have differed, but the new cluster has the data of only one.
	case $(etcd_ask_temporary alarm list -w simple) in
	*alarm:CORRUPT*)
		if etcd_ask_temporary alarm disarm >/dev/null; then
			echo "note: the data had the alarm CORRUPT, and its alarms were cleared"
		fi
		;;
	esac
	if ! query_reply=$(etcd_ask_temporary get quorate --keys-only -w json); then
		quorate_fail "etcd has loaded the data, but Quorate cannot query it: $(printf '%s\n' "$query_reply" | tail -n 1);" \
			"the options ctlEnv and tls must have credentials that were valid when this data was written"
		return
	fi
	etcd_loaded_revision=${etcd_loaded_revision:-$(etcd_number revision "$query_reply")}
}
