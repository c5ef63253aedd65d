# shellcheck shell=bash
# Repairs an etcd member by hand; see common.sh. The documented commands are `member remove`, `member add --learner`, a start, and
# `member promote`. The fastest script also avoids two timeouts: that of a request to a dead leader, and that of the new member's
# first request (plugins/etcd/learner_start.ts).
# shellcheck source=scripts/bench/repair/common.sh
. "${0%/*}/common.sh"

if [ "$kind" = killed ]; then
	on "$victim" "systemctl restart etcd"
	exit
fi

etcdctl="etcdctl --endpoints=${ip[$first]}:2379"
await_leader=:
start="systemctl enable -q etcd && systemctl restart etcd"
if [ "$mode" = fastest ]; then
	await_leader="until $etcdctl --command-timeout=150ms get x >/dev/null 2>&1; do :; done"
	# shellcheck disable=SC2016
	start='since=$(date +@%s.%6N)
		systemctl restart --no-block etcd || exit
		exec 3< <(exec journalctl -fq -n all -o cat -u etcd --since "$since")
		said=$(grep -m 1 -oE "applied snapshot|ready to serve client requests" <&3)
		kill $!
		[ "$said" != "applied snapshot" ] || { sleep 0.15; systemctl -q is-active etcd || systemctl restart etcd; }'
fi

added=$(on "$first" "$await_leader
	until list=\$($etcdctl member list); do sleep 0.1; done
	id=\$(grep -F //${ip[$victim]}:2380 <<<\"\$list\" | cut -d , -f 1)
	until said=\$($etcdctl member remove \$id 2>&1) || [[ \$said == *'not found'* ]]; do sleep 0.1; done
	until $etcdctl member add $heir --learner --peer-urls=http://${ip[$heir]}:2380; do sleep 0.1; done")

on "$heir" "cat >/etc/default/etcd; $start" <<END
ETCD_NAME=$heir
ETCD_DATA_DIR=/var/lib/etcd/default
ETCD_LISTEN_PEER_URLS=http://${ip[$heir]}:2380
ETCD_LISTEN_CLIENT_URLS=http://${ip[$heir]}:2379
ETCD_ADVERTISE_CLIENT_URLS=http://${ip[$heir]}:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://${ip[$heir]}:2380
ETCD_INITIAL_CLUSTER=$(sed -n 's/^ETCD_INITIAL_CLUSTER="\(.*\)"$/\1/p' <<<"$added")
ETCD_INITIAL_CLUSTER_STATE=existing
END

id=$(sed -n 's/^Member *\([0-9a-f]*\) added.*/\1/p' <<<"$added")
on "$first" "until $etcdctl member promote $id; do sleep 0.05; done"
[ "$mode" != fastest ] || on "$heir" "systemctl enable -q etcd"
