/**
 * ZooKeeper's own shell on the management side, and its four-letter words on a host.
 *
 * @module
 */
import type { Lab } from "./mod.ts";
import { until } from "./process.ts";

/** Java flags for a small JVM that starts quickly. */
export const SMALL_JVM =
  "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=warn";
/** Debian's ZooKeeper, with what it needs for TLS between servers. */
export const TLS_CLASSES = [
  "zookeeper",
  "slf4j-simple",
  ...["handler", "codec", "buffer", "common", "transport", "resolver"].map((part) => `netty-${part}`),
].map((name) => `/usr/share/java/${name}.jar`).join(":");

const shellWith = (flags: string): string =>
  `/usr/bin/java -Xmx64m ${SMALL_JVM} ${flags} -cp ${TLS_CLASSES} org.apache.zookeeper.ZooKeeperMain`;

/** Java flags for a ZooKeeper shell that connects with TLS. `pem` has the key, the certificate and the CA. */
export const byTls = (pem: string): string =>
  [
    "client.secure=true",
    "clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
    `ssl.keyStore.location=${pem}`,
    `ssl.trustStore.location=${pem}`,
  ].map((flag) => `-Dzookeeper.${flag}`).join(" ");

/** Java flags for a ZooKeeper shell that logs in with SASL, as the user in this JAAS file. */
export const loggedIn = (jaas: string): string =>
  `-Djava.security.auth.login.config=${jaas} -Dzookeeper.fips-mode=false`;

/** Runs these lines in ZooKeeper's shell at one of these servers, and returns the output. */
export const zkShell = (lab: Lab, servers: readonly string[], ...lines: readonly string[]): Promise<string> =>
  zkShellWith("", lab, servers, ...lines);

/** Like `zkShell`, with additional Java flags. */
export async function zkShellWith(
  flags: string,
  lab: Lab,
  servers: readonly string[],
  ...lines: readonly string[]
): Promise<string> {
  const script = `printf '%s\\n' "$@" | timeout 60 ${shellWith(flags)} -server "$0" 2>&1`;
  return (await lab.exec(["sh", "-c", script, servers.join(","), ...lines, "quit"])).stdout;
}

/** What the server on this host answers to a four-letter word. */
export const zkWord = async (lab: Lab, host: string, word: string): Promise<string> =>
  (await lab.on(host, `bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; printf ${word} >&3; cat <&3'`)).stdout;

/** `leader`, `follower` or `observer`; undefined if no server serves on this host. */
export const zkMode = async (lab: Lab, host: string): Promise<string | undefined> =>
  /^Mode: (\w+)$/m.exec(await zkWord(lab, host, "srvr"))?.[1];

/** Waits until the servers on these hosts serve. */
export async function zkServe(lab: Lab, ...hosts: readonly string[]): Promise<void> {
  for (const host of hosts) {
    await until(`${host} serves`, async () => await zkMode(lab, host) !== undefined, 120_000);
  }
}
