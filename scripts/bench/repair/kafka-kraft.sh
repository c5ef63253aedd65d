# shellcheck shell=bash
# Repairs a KRaft controller with Kafka's own tools; see common.sh. The documented commands remove a wiped controller's former
# directory id, format and start it, and add its vote. The fastest script removes that id while the controller starts.
# shellcheck source=scripts/bench/repair/common.sh
. "${0%/*}/common.sh"

config=/etc/kafka/controller.properties id=300${victim#n}
quorum="kafka-metadata-quorum.sh --bootstrap-controller ${ip[$first]}:9093,${ip[$second]}:9093"

if [ "$kind" = killed ]; then
	on "$victim" "systemctl restart kafka-controller"
	exit
fi

# Kafka's tool keeps using the first leader that it learns of, even if that leader is dead.
# An empty controller exits if the others still name it as their leader.
await_leader() {
	local host state=/var/lib/kafka-controller/data/__cluster_metadata-0/quorum-state
	for host in "$first" "$second"; do
		on "$host" "while grep -qE '\"leaderId\":(-1|$id),' $state; do sleep 0.05; done"
	done
}

remove() {
	local old
	old=$(on "$first" "$quorum describe --replication" | awk -v id="$id" '$1 == id && $NF != "Observer" { print $2 }')
	on "$first" "$quorum remove-controller --controller-id $id --controller-directory-id=$old"
}

format() {
	on "$victim" "runuser -u kafka -- /opt/kafka/bin/kafka-storage.sh format -c $config --cluster-id=$CLUSTER --no-initial-controllers"
}

if [ "$mode" = fastest ]; then
	{ await_leader && remove; } &
	format
	await_leader
	on "$victim" "systemctl restart kafka-controller"
	wait $!
else
	await_leader
	remove
	format
	on "$victim" "systemctl restart kafka-controller"
fi
on "$victim" "until $quorum --command-config $config add-controller; do :; done"
