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

remove() {
	local old host state=/var/lib/kafka-controller/data/__cluster_metadata-0/quorum-state
	# Kafka's tool keeps using the first leader that it learns of, even if that leader is dead.
	for host in "$first" "$second"; do
		on "$host" "while grep -qE '\"leaderId\":(-1|$id),' $state; do sleep 0.05; done"
	done
	old=$(on "$first" "$quorum describe --replication" | awk -v id="$id" '$1 == id && $NF != "Observer" { print $2 }')
	on "$first" "$quorum remove-controller --controller-id $id --controller-directory-id=$old"
}

start() {
	on "$victim" "runuser -u kafka -- /opt/kafka/bin/kafka-storage.sh format -c $config --cluster-id=$CLUSTER --no-initial-controllers &&
		systemctl restart kafka-controller"
}

if [ "$mode" = fastest ]; then
	remove &
	start
	wait $!
else
	remove
	start
fi
on "$victim" "until $quorum --command-config $config add-controller; do :; done"
