# Uses the file of ETCDCTL_* variables as an operator's etcdctl would. The node check overrides its endpoints.

# FILE: prints its endpoints. 1: it has none.
etcd_client_endpoints() (
	unset ETCDCTL_ENDPOINTS
	quorate_load_variables "$1" ETCDCTL_ >/dev/null || exit 2
	printf '%s\n' "${ETCDCTL_ENDPOINTS-}" | grep .
)

# FILE CLUSTER: connects to the file's endpoints. Exits with 0 if the cluster with the hexadecimal id CLUSTER answers, with 1 if
# etcdctl fails, and with 2 if the result proves nothing: a spare node, for example, may get its certificates only when it joins.
etcd_client_connect() (
	endpoints=$(etcd_client_endpoints "$1") || exit 2
	if errors=$(etcd_ctl "$endpoints" 8 member list -w json 2>&1); then
		# After a success, $errors holds the JSON answer, which has the cluster id in decimal.
		answering=$(printf '%s\n' "$errors" | sed -nE 's/.*"cluster_id":([0-9]+).*/\1/p')
		[ "$(printf %x "$answering")" != "$2" ] || exit 0
		# Two clusters on the same hosts may share one file of credentials.
		echo 'another cluster answers' >&2
		exit 2
	fi
	printf '%s\n' "$errors" >&2
	case $errors in *'no such file'*) exit 2 ;; *'Error: '*) exit 1 ;; esac
	exit 2
)
