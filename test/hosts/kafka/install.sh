# FOLDER RELEASE SHA256: creates FOLDER with the files that a host gets: opt/kafka, and links in usr/local/bin.
set -eu
umask 022
to=$1 release=$2 sha256=$3 here=$(dirname "$(readlink -f "$0")")
exec 9>"/run/lock/quorate-lab-kafka-$release"
flock 9
[ ! -e "$to" ] || exit 0
work=$(mktemp -d) home=$to.part/opt/kafka
trap 'rm -rf "$work" "$to.part"' EXIT
rm -rf "$to.part"
mkdir -p "$home/bin" "$to.part/usr/local/bin"
cp "$here/pom.xml" "$work"
cd "$work"

# The lab has installed Debian's Maven and Java, which the caller's PATH may lack.
PATH=$PATH:/usr/bin
MAVEN_OPTS="-XX:+UseSerialGC -XX:TieredStopAtLevel=1 ${MAVEN_OPTS-}" mvn --batch-mode --quiet --strict-checksums \
	org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies "-Dkafka=$release" "-DoutputDirectory=$home/libs" >&2
found=$(cd "$home/libs" && sha256sum -- *.jar | LC_ALL=C sort -k 2 | sha256sum | cut -c 1-64)
[ "$found" = "$sha256" ] || { echo "the jars have the hash $found, but test/hosts/versions.ts expects $sha256" >&2; exit 1; }

# Kafka's tools move to other Java packages between releases, so each class is looked up in the jars.
cp "$here/kafka-run-class.sh" "$home/bin"
grep -aohE '(org/apache/)?kafka/((tools|admin)[a-z/]*/[A-Za-z]+|Kafka)\.class' "$home"/libs/kafka[_-][2t]*.jar | sort -u >classes
for pair in server-start:Kafka storage:StorageTool metadata-quorum:MetadataQuorumCommand features:FeatureCommand \
	cluster:ClusterTool configs:ConfigCommand topics:TopicCommand dump-log:DumpLogSegments \
	console-producer:ConsoleProducer console-consumer:ConsoleConsumer; do
	class=$(grep -m 1 "/${pair#*:}\.class" classes) || { echo "Kafka $release has no class ${pair#*:}" >&2; exit 1; }
	printf '#!/bin/sh\nexec /opt/kafka/bin/kafka-run-class.sh %s "$@"\n' "$(echo "${class%.class}" | tr / .)" \
		>"$home/bin/kafka-${pair%:*}.sh"
done
for command in "$home"/bin/*; do
	chmod 755 "$command"
	ln -s "/opt/kafka/bin/${command##*/}" "$to.part/usr/local/bin"
done

# Build a class-data archive of the classes that `format` and a combined node load, which halves the CPU time of each
# start. It is valid only for the paths on the hosts. The temporary node runs in its own network, and ends with its
# PID namespace.
printf '%s\n' process.roles=broker,controller node.id=1 controller.listener.names=CONTROLLER log.cleaner.dedupe.buffer.size=2097152 \
	listeners=CONTROLLER://127.0.0.1:9093,PLAINTEXT://127.0.0.1:9092 \
	controller.quorum.bootstrap.servers=127.0.0.1:9093 "log.dirs=$work/data" >properties
# shellcheck disable=SC2016
unshare --mount --net --pid --fork --kill-child --mount-proc sh -euc '
	mount --bind "$1/opt" /opt
	ip link set lo up
	export PATH=/opt/kafka/bin:/usr/bin:/bin KAFKA_JVM_PERFORMANCE_OPTS
	KAFKA_JVM_PERFORMANCE_OPTS=-XX:DumpLoadedClassList=format.list
	kafka-storage.sh format --config properties --cluster-id quoratelabclasslist00A --standalone
	KAFKA_JVM_PERFORMANCE_OPTS="-XX:DumpLoadedClassList=server.list -Dorg.slf4j.simpleLogger.log.kafka.server=info"
	kafka-server-start.sh properties >server.log 2>&1 &
	until grep -qs "Kafka Server started" server.log; do
		kill -0 $! || { cat server.log; exit 1; }
		sleep 0.5
	done
	sleep 1
	kill $!
	wait
	sed "s/ id: .*//" format.list server.list | sort -u >all.list
	KAFKA_JVM_PERFORMANCE_OPTS="-Xshare:dump -XX:SharedClassListFile=all.list -XX:SharedArchiveFile=/opt/kafka/classes.jsa"
	kafka-run-class.sh
' - "$to.part" >log 2>&1 || { tail -n 20 log >&2; exit 1; }
mv -T "$to.part" "$to"
