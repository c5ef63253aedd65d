# Queries the temporary etcd of a recovery, and ends the leases that have expired since its data was current; see clients.ts.

# DIR: sets etcd_tls_flags for an etcd that runs in DIR as the chosen user. A client may be known only by its certificate.
etcd_temporary_tls() {
	etcd_tls_flags=${etcd_temporary_ca:+--client-cert-auth}
	for etcd_pair in "cert-file=${etcd_temporary_cert-}" "key-file=${etcd_temporary_key-}" "trusted-ca-file=${etcd_temporary_ca-}"; do
		[ -n "${etcd_pair#*=}" ] || continue
		(umask 077 && quorate_read "${etcd_pair#*=}" >"$1/${etcd_pair%%=*}") || return
		etcd_tls_flags="$etcd_tls_flags --${etcd_pair%%=*}=/proc/self/cwd/${etcd_pair%%=*}"
	done
}

# ARGUMENT…: runs etcdctl against the temporary etcd, with the configured credentials.
etcd_ask_temporary() (
	# The member's certificate does not name the temporary address.
	[ -z "${etcd_temporary_cert-}" ] || export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true
	etcd_client "$etcd_temporary_client" --command-timeout=60s "$@" 2>&1
)

# Sets etcd_loaded_revision. Quorate could not add members to a new cluster that rejects its credentials.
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
	etcd_loaded_revision=$(etcd_number revision "$etcd_said")
}

# SECONDS: revokes each lease that has at most so long to live. A start of etcd renews all leases.
etcd_end_leases() (
	said=$(etcd_ask_temporary lease list -w simple) || { quorate_fail "the leases cannot be listed: $said"; exit; }
	leases=$(printf '%s\n' "$said" | grep -xE -- '-?[0-9a-f]+')
	total=$(printf '%s\n' "$said" | sed -n 's/^found \([0-9]*\) leases$/\1/p')
	[ "$total" != 0 ] || exit 0
	results=$(
		for lane in 0 1 2 3; do
			for lease in $(printf '%s\n' "$leases" | awk -v lane="$lane" 'NR % 4 == lane'); do
				etcd_end_lease "$lease" "$1" || break
			done &
		done
		wait
	)
	ended=$(printf '%s\n' "$results" | grep -cx ended) kept=$(printf '%s\n' "$results" | grep -cx kept)
	[ $((ended + kept)) = "$total" ] || { quorate_fail "not all leases could be checked"; exit; }
	echo "revoked $ended of $total leases: those of at most $1 s"
)

# ID SECONDS: prints `ended` or `kept`. A lease may expire at any moment, and a client may have chosen a negative id.
etcd_end_lease() {
	if said=$(etcd_ask_temporary lease timetolive -w simple -- "$1"); then
		left=$(printf '%s\n' "$said" | sed -n -e 's/.*remaining(\(-\{0,1\}[0-9]*\)s).*/\1/p' -e 's/.*already expired.*/0/p')
		[ "${left:-0}" -le "$2" ] || { echo kept; return; }
		[ -n "$left" ] && said=$(etcd_ask_temporary lease revoke -- "$1") && echo ended && return
	fi
	case $said in
	*'lease not found'*) echo ended ;;
	*) quorate_fail "lease $1 cannot be revoked: $(printf '%s\n' "$said" | tail -n 1)" ;;
	esac
}
