# HOME SUFFIX JARS: moves the lab's Kafka to HOME, and installs scripts that behave like those of a Kafka release.
# They find the jars relative to themselves, use JAVA_HOME, and accept -daemon. The stop script signals every Kafka
# process on the host.
set -eu
home=$1 suffix=$2 jars=$3
rm /usr/local/bin/kafka-*
mv /opt/kafka /opt/lab-kafka
mkdir -p "$home/bin" "$home/config" "$(dirname "$home/$jars")"
mv /opt/lab-kafka/libs "$home/$jars"
list="\$(printf '%s:' \"\$base\"/$jars/*.jar)"
if [ -z "$suffix" ]; then
	list="\$base/$jars/*"
	mv "$home/$jars"/kafka-clients-4.4.0.jar "$home/$jars/kafka-clients-8.4.0-ccs.jar"
fi
cat >"$home/bin/kafka-run-class$suffix" <<END
#!/bin/bash
base=\$(dirname "\$0")/..
jars=$list
java=(\${JAVA_HOME:+\$JAVA_HOME/bin/}java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Xlog:disable
	-XX:SharedArchiveFile=/opt/lab-kafka/classes.jsa -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp "\${jars%:}")
[ "\$1" = -daemon ] || exec "\${java[@]}" "\$@"
shift
nohup "\${java[@]}" "\$@" >"\$LOG_DIR/kafkaServer.out" 2>&1 </dev/null &
END
cat >"$home/bin/kafka-server-start$suffix" <<END
#!/bin/bash
[ "\$1" != -daemon ] || { daemon=\$1; shift; }
exec "\$(dirname "\$0")/kafka-run-class$suffix" \$daemon kafka.Kafka "\$@"
END
printf '#!/bin/sh\nexec pkill -f " kafka[.]Kafka "\n' >"$home/bin/kafka-server-stop$suffix"
for tool in storage features; do
	sed "s|/opt/kafka/bin/kafka-run-class.sh|\"\$(dirname \"\$0\")/kafka-run-class$suffix\"|" "/opt/lab-kafka/bin/kafka-$tool.sh" >"$home/bin/kafka-$tool$suffix"
done
chmod 755 "$home"/bin/kafka-*
