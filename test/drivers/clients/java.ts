/**
 * Compiles the client of ZooKeeper, and makes JVMs cheap to start: a scenario starts about twenty of them.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { cached, type Lab, TLS_CLASSES } from "../../hosts/mod.ts";
import { sh } from "../../hosts/process.ts";

export const CHEAP_JVM = "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -XX:-PrintWarnings " +
  "-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote";

const SOURCE = fileURLToPath(new URL("./Client.java", import.meta.url));

/**
 * A script that compiles the client once for each source and Java version, and prints the output folder. The
 * JRE has the compiler module, but not `javac`. `classes.jsa` is a class-data sharing archive of the JDK
 * classes that a server loads. It has no ZooKeeper classes, so it works with every class path.
 */
const BUILD =
  `to=$1-$({ cat $2; stat -L -c '%s %Y' /usr/lib/jvm/default-java/lib/modules; } | sha256sum | cut -c 1-16)
  printf %s $to
  exec 9>/run/lock/quorate-lab-client >&2; flock 9
  if [ -e $to ]; then exit 0; fi
  rm -rf $to.part; mkdir -p $to.part/data; cd $to.part
  /usr/bin/java -m jdk.compiler/com.sun.tools.javac.Main -nowarn -cp $3 -d . $2
  echo 1 >data/myid
  printf '%s\\n' dataDir=$PWD/data clientPort=2181 initLimit=5 syncLimit=5 admin.enableServer=false standaloneEnabled=false \
    server.1=127.0.0.1:2888:3888 >zoo.cfg
  unshare -n bash -c 'ip link set lo up
    timeout 120 /usr/bin/java -XX:DumpLoadedClassList=server.list -cp $0 org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg &
    until echo 1 dynamic 127.0.0.1 | cat - <(sleep $((2 + SECONDS / 2))) |
      /usr/bin/java -XX:DumpLoadedClassList=client.list -cp .:$0 Client 2181 answer | grep Mode; do kill -0 $! || exit; done
    kill $!; wait' $3
  cat /usr/lib/jvm/default-java/lib/classlist *.list | awk '!seen[$0]++' >all
  /usr/bin/java -Xshare:dump -XX:+UseSerialGC -XX:SharedClassListFile=all -XX:SharedArchiveFile=classes.jsa >/dev/null
  mv $to.part $to`;

const built = (): Promise<string> =>
  sh(BUILD, [cached("zookeeper-client"), SOURCE, TLS_CLASSES], { timeoutMs: 300_000 });

/** The command that starts Client.java with these flags of Java. */
export async function javaClient(flags: readonly string[]): Promise<readonly string[]> {
  const folder = await built();
  return ["/usr/bin/java", "-Xmx96m", ...CHEAP_JVM.split(" "), `-XX:SharedArchiveFile=${folder}/classes.jsa`]
    .concat(
      "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
      ...flags,
      "-cp",
      `${folder}:${TLS_CLASSES}`,
      "Client",
    );
}

/** Makes the archive the default of every JVM on the hosts, which saves a quarter of a start. */
export async function shareClasses(lab: Lab): Promise<void> {
  const stdin = await Deno.readFile(`${await built()}/classes.jsa`);
  const replace = "cd /usr/lib/jvm/default-java/lib/server && rm -f classes.jsa && cat >classes.jsa";
  await Promise.all(lab.hosts.map(({ name }) => lab.must(name, replace, { stdin })));
}
