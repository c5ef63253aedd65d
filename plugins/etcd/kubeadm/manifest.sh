# Writes into the manifest which cluster etcd joins on an empty disk, and checks a node before it joins.
# shellcheck shell=sh disable=SC2034 # The functions of preflight/known_obstacles.sh read these variables.

# [MEMBERS]: copies the manifest from stdin to stdout, with a new initial cluster. With MEMBERS (NAME=URL,…), etcd joins these.
# Without them, the manifest is "sealed": it requires an existing cluster but lists no other member, so etcd exits on an empty disk.
etcd_pod_manifest() (
	members=${1-}
	text=$(cat)
	name=$(etcd_pod_flag "$text" name)
	url=$(etcd_pod_flag "$text" initial-advertise-peer-urls)
	if [ -z "$name" ] || [ -z "$url" ]; then
		quorate_fail "the manifest lacks --name or --initial-advertise-peer-urls"
		exit
	fi

	set -f
	cluster=''
	for entry in $(printf '%s\n' "${members:-$name=${url%%,*}}" | tr , ' '); do
		case $entry in
		*[!]A-Za-z0-9_.:/=@[-]*)
			quorate_fail "cannot write the member $entry into the manifest"
			exit
			;;
		esac
		# This member keeps the name that kubeadm has given it.
		if [ "${entry#*=}" = "$url" ]; then entry=$name=$url; fi
		cluster=${cluster:+$cluster,}$entry
	done
	printf '%s\n' "$text" | etcd_pod_set_cluster "$cluster" "${members:+yes}"
)

# CLUSTER JOINS: copies the manifest from stdin to stdout, with CLUSTER as its initial cluster. JOINS is `yes` or empty.
# A learner is never ready, so during a join the startup probe gets a day (8640 failures). The usual threshold is kept in a YAML
# comment at the end of that line, and is restored when the manifest is sealed.
etcd_pod_set_cluster() (
	cluster=$1 joins=$2
	section=''
	while IFS= read -r line; do
		case $section$line in
		# A flag in a comment stays as it is.
		*'#'*--initial-*) ;;
		*--initial-cluster=* | *--initial-cluster-state=*) continue ;;
		*--initial-advertise-peer-urls=*)
			indentation=${line%%-*}
			printf '%s\n' "$line" "$indentation- --initial-cluster=$cluster"
			line="$indentation- --initial-cluster-state=existing"
			;;
		*startupProbe:) section=startup ;;
		startup*failureThreshold:*)
			usual_threshold=${line##* }
			line="${line%%:*}: ${joins:+8640 # Quorate restores }$usual_threshold"
			section=''
			;;
		esac
		printf '%s\n' "$line"
	done
)

# MANIFEST NAME: prints the value of the flag NAME in the text MANIFEST.
etcd_pod_flag() {
	printf '%s\n' "$1" | tr -d "\"'" | sed -n "s/^ *-  *--$2=\([^ ]*\).*/\1/p" | tail -n 1
}

# [MEMBERS]: edits the manifest. If it changes, the pod is left stopped.
etcd_pod_configure() {
	pod_edit etcd_pod_manifest "$@"
}

# UNIT: seals the manifest, and waits until etcd runs with it.
etcd_pod_seal() {
	if quorate_is_first_call; then
		if quorate_held "$1"; then
			quorate_fail "an operator has stopped the pod"
			return
		fi
		etcd_pod_has_files || return
		pod_edit etcd_pod_manifest || return
	fi
	sv_start "$1"
}

# Fails unless the certificates and keys that the manifest names exist. Without one of them, etcd would exit at its next start.
etcd_pod_has_files() (
	text=$(pod_manifest) || exit
	for flag in cert-file key-file trusted-ca-file peer-cert-file peer-key-file peer-trusted-ca-file; do
		file=$(etcd_pod_flag "$text" "$flag")
		if [ -n "$file" ] && [ ! -s "$file" ]; then
			quorate_fail "$file, the --$flag of etcd, is missing or empty"
			exit
		fi
	done
)

# UNIT DIR NODE PEERURL CLIENTURL PEERS [CERT PEERCERT PEERKEY PEERCA]: refuses if a known obstacle keeps etcd from joining PEERS (S12).
etcd_pod_try() (
	unit=$1 dir=$2 node=$3 peer=$4 client=$5 peers=$6 client_cert=${7-} peer_cert=${8-} peer_key=${9-} peer_ca=${10-}
	called=etcd
	if ! error=$({ pod_can_start && etcd_pod_has_files; } 2>&1); then
		quorate_refuse "the pod cannot start on $node: $error" "correct that on $node"
		exit
	fi
	etcd_ports_free && etcd_certified "$peer_cert" "$peer" && etcd_certified "$client_cert" "$client" && etcd_reaches_one
)

# Fails unless etcd's restore tool can raise the revision. Without that, kube-apiserver would keep serving objects from its cache
# that the recovered cluster does not have.
etcd_pod_can_bump() {
	etcd_restorer || return
	case $(etcd_restore_flags) in
	*--mark-compacted*) ;;
	*) quorate_fail "this etcd cannot raise the revision of restored data, which kube-apiserver needs: use an image of etcd 3.5.10 or later" ;;
	esac
}
