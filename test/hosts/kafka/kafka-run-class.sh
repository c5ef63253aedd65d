#!/bin/sh
# CLASS ARGUMENT…: runs a class of Kafka in a small JVM. The jars have none of Kafka's own scripts.
jars=''
for jar in /opt/kafka/libs/*.jar; do jars=$jars${jars:+:}$jar; done
# shellcheck disable=SC2086 # The variables hold several flags.
exec java ${KAFKA_HEAP_OPTS:--Xmx256m} -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
	-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote \
	${KAFKA_JVM_PERFORMANCE_OPTS:--XX:SharedArchiveFile=/opt/kafka/classes.jsa} \
	-Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp "$jars" $KAFKA_OPTS "$@"
