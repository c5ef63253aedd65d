# Writes into the manifest which cluster etcd joins on an empty disk, and checks a node before it joins.
# shellcheck shell=sh disable=SC2034 # The functions of preflight/known_obstacles.sh read these variables.

# [MEMBERS]: copies the manifest from stdin to stdout, with a new initial cluster. With MEMBERS (NAME=URL,…) etcd joins these.
# Without them the manifest is "sealed": it requires an existing cluster but lists no other member, so etcd exits on an empty disk.
# A learner is never ready, so for a join the startup probe gets a day (8640 failures). Sealing restores the usual threshold.
etcd_pod_manifest() (
	text=$(cat) members='' probe=''
	name=$(etcd_pod_flag name) url=$(etcd_pod_flag initial-advertise-peer-urls)
	[ -n "$name" ] && [ -n "$url" ] || { quorate_fail "the manifest lacks --name or --initial-advertise-peer-urls"; exit; }
	set -f
	for entry in $(printf '%s\n' "${1:-$name=${url%%,*}}" | tr , ' '); do
		case $entry in *[!]A-Za-z0-9_.:/=@[-]*) quorate_fail "cannot write the member $entry into the manifest"; exit ;; esac
		# The member keeps the name that kubeadm has given it.
		[ "${entry#*=}" != "$url" ] || entry=$name=$url
		members=${members:+$members,}$entry
	done
	# Drop both old flags, and write the new ones after the peer URL, with its indentation. $probe is set inside the startup probe.
	printf '%s\n' "$text" | while IFS= read -r line; do
		case $probe$line in
		*'#'*--initial-*) ;;
		*--initial-cluster=* | *--initial-cluster-state=*) continue ;;
		*--initial-advertise-peer-urls=*)
			printf '%s\n' "$line" "${line%%-*}- --initial-cluster=$members"
			line="${line%%-*}- --initial-cluster-state=existing"
			;;
		*startupProbe:) probe=startup ;;
		startup*failureThreshold:*)
			# The usual threshold is always the last word of the line: during a join it is kept in a YAML comment.
			usual=${line##* } line="${line%%:*}: ${1:+8640 # Quorate restores }$usual" probe=''
			;;
		esac
		printf '%s\n' "$line"
	done
)

# NAME: prints the value of this flag in $text.
# Reads: text (from etcd_pod_manifest or etcd_pod_has_files).
etcd_pod_flag() {
	printf '%s\n' "$text" | tr -d "\"'" | sed -n "s/^ *-  *--$1=\([^ ]*\).*/\1/p" | tail -n 1
}

# [MEMBERS]: edits the manifest. If it changes, the pod is left stopped.
etcd_pod_configure() {
	pod_edit etcd_pod_manifest "$@"
}

# UNIT: seals the manifest, and waits until etcd runs with it.
# Reads: quorate_waited (from src/engine/steps/step_context.ts).
etcd_pod_seal() {
	[ "${quorate_waited:-0}" -gt 0 ] || {
		! quorate_held "$1" || { quorate_fail "an operator has stopped the pod"; return; }
		etcd_pod_has_files && pod_edit etcd_pod_manifest
	} || return
	sv_start "$1"
}

# The certificates and keys that the manifest names are there. Without one of them, etcd would exit at its next start.
etcd_pod_has_files() (
	text=$(pod_manifest) || exit
	for flag in cert-file key-file trusted-ca-file peer-cert-file peer-key-file peer-trusted-ca-file; do
		file=$(etcd_pod_flag "$flag")
		[ -z "$file" ] || [ -s "$file" ] || { quorate_fail "$file, the --$flag of etcd, is missing or empty"; exit; }
	done
)

# UNIT DIR NODE PEERURL CLIENTURL PEERS [CERT PEERCERT PEERKEY PEERCA]: no known obstacle keeps etcd from joining PEERS (S12).
etcd_pod_try() (
	unit=$1 dir=$2 node=$3 peer=$4 client=$5 peers=$6 client_cert=${7-} peer_cert=${8-} peer_key=${9-} peer_ca=${10-} called=etcd
	why=$({ pod_can_start && etcd_pod_has_files; } 2>&1) || { quorate_refuse "the pod cannot start on $node: $why" "correct that on $node"; exit; }
	etcd_ports_free && etcd_certified "$peer_cert" "$peer" && etcd_certified "$client_cert" "$client" && etcd_reaches_one
)

# Without a bump of the revision, kube-apiserver keeps serving objects from its cache that the new cluster does not have.
etcd_pod_can_bump() {
	etcd_restorer || return
	case $(etcd_restore_flags) in
	*--mark-compacted*) ;;
	*) quorate_fail "this etcd cannot raise the revision of restored data, which kube-apiserver needs: use an image of etcd 3.5.10 or later" ;;
	esac
}
