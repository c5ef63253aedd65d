# shellcheck shell=bash
# Repairs a server of a dynamic ZooKeeper ensemble by hand; see common.sh. A wiped server gets its `myid` back. For a lost host, the
# documented commands start the spare as an observer, and `reconfig` follows when it serves. The fastest script does both at once.
# shellcheck source=scripts/bench/repair/common.sh
. "${0%/*}/common.sh"

data=/var/lib/zookeeper/data config=/etc/zookeeper/quorate/zoo.cfg

if [ "$kind" = killed ]; then
	on "$victim" "systemctl restart zookeeper"
	exit
fi

servers=$(on "$first" "grep ^server \$(sed -n s/^dynamicConfigFile=//p $config)")
old=$(sed -n "s/^server\.\([0-9]*\)=${ip[$victim]}:.*/\1/p" <<<"$servers")
if [ "$kind" = wiped ]; then
	on "$victim" "echo $old >$data/myid && systemctl restart zookeeper"
	exit
fi

new=$(($(cut -d = -f 1 <<<"$servers" | cut -d . -f 2 | sort -n | tail -n 1) + 1))
# ROLE: prints the new server's line in the list of servers.
line() { echo "server.$new=${ip[$heir]}:2888:3888:$1;0.0.0.0:2181"; }

# ROLE: configures and starts the new server with this role.
start() {
	{ grep -v "^server\.$old=" <<<"$servers"; line "$1"; } | on "$heir" "set -e
		mkdir -p $data ${config%/*}
		cat >$config.dynamic
		{ cat /root/zoo.cfg; echo dynamicConfigFile=$config.dynamic; } >$config
		echo $new >$data/myid
		chown -R zookeeper: $data ${config%/*}
		systemctl restart zookeeper
		systemctl enable -q zookeeper"
}

reconfig() {
	local shell="java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.ZooKeeperMain"
	on "$first" "until printf '%s\n' \"addauth \$(cat /etc/zookeeper/super)\" 'reconfig -remove $old -add $(line participant)' quit |
		$shell -server 127.0.0.1:2181 2>&1 | grep 'Committed new configuration'; do sleep 0.1; done"
}

# A spare that starts while the others still follow a lost leader may never join.
until for host in "$first" "$second"; do (exec 3<>"/dev/tcp/${ip[$host]}/2181" && printf srvr >&3 && cat <&3); done 2>/dev/null |
	grep '^Mode: leader' >/dev/null; do sleep 0.1; done

if [ "$mode" = fastest ]; then
	reconfig &
	start participant
	wait $!
else
	start observer
	on "$heir" "until (exec 3<>/dev/tcp/127.0.0.1/2181 && printf srvr >&3 && grep -q ^Mode <&3) 2>/dev/null; do sleep 0.1; done"
	reconfig
fi
