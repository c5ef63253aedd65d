/**
 * ZooKeeper's own shell on the management side: as a witness, and as a client that writes during a test.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Judged } from "./writes.ts";
import type { Lab } from "./mod.ts";
import { type Running, until } from "./process.ts";

/** A small Java that starts soon. */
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
/** Writes have to go on within this where a quorum is held: an election and a machine that is busy are in it. */
const GOES_ON_MS = 30_000;

/** Java's flags for a shell at servers whose clients need TLS; key, certificate and CA are in one PEM file. */
export const byTls = (pem: string): string =>
  [
    "client.secure=true",
    "clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
    `ssl.keyStore.location=${pem}`,
    `ssl.trustStore.location=${pem}`,
  ].map((flag) => `-Dzookeeper.${flag}`).join(" ");

/** The same for one that logs in with SASL, as the user in this JAAS file. */
export const loggedIn = (jaas: string): string =>
  `-Djava.security.auth.login.config=${jaas} -Dzookeeper.fips-mode=false`;

/** What the shell printed for these lines, at one of these servers. */
export const zkShell = (lab: Lab, servers: readonly string[], ...lines: readonly string[]): Promise<string> =>
  zkShellWith("", lab, servers, ...lines);

/** The same with more flags of Java. */
export async function zkShellWith(
  flags: string,
  lab: Lab,
  servers: readonly string[],
  ...lines: readonly string[]
): Promise<string> {
  const script = `printf '%s\\n' "$@" | timeout 60 ${shellWith(flags)} -server "$0" 2>&1`;
  return (await lab.exec(["sh", "-c", script, servers.join(","), ...lines, "quit"])).stdout;
}

/** What the shell printed for these lines at each of these servers, one after the other: a Java for each costs more. */
export const zkShellAtEach = (
  lab: Lab,
  servers: readonly string[],
  ...lines: readonly string[]
): Promise<readonly string[]> => zkShellAtEachWith("", lab, servers, ...lines);

/** The same with more flags of Java. */
export async function zkShellAtEachWith(
  flags: string,
  lab: Lab,
  servers: readonly string[],
  ...lines: readonly string[]
): Promise<readonly string[]> {
  const begins = "printwatches";
  const [first = "", ...others] = servers;
  const at = others.flatMap((server) => [`connect ${server}`, begins, ...lines]);
  const [, ...said] = (await zkShellWith(flags, lab, [first], begins, ...lines, ...at)).split(
    "printwatches is on\n",
  );
  return servers.map((_, i) => said[i] ?? "");
}

/** Creates `/writer/1`, `/writer/2`, … over one session at whichever server lives, until it is ended. */
export class ZnodeWrites implements AsyncDisposable {
  private constructor(readonly lab: Lab, readonly running: Running, readonly flags: string) {}

  /** `serving`: who serves now; `servers`: who may come to. Each as `ADDRESS:PORT`. `flags`: more of Java's. */
  static async start(
    lab: Lab,
    serving: readonly string[],
    servers: readonly string[],
    pauseMs = 300,
    flags = "",
  ): Promise<ZnodeWrites> {
    await zkShellWith(flags, lab, serving, "create /writer");
    // An answer that was lost is not asked for again, so a write counts only where it was acknowledged. `timeout` ends
    // all of the pipe when it is told to end.
    const script = `i=0; while i=$((i + 1)); do echo "create /writer/$i $i"; sleep ${pauseMs / 1000}; done |
      ${
      shellWith(flags)
    } -timeout 10000 -server "$0" 2>&1 | while read -r line; do echo "\${EPOCHREALTIME/[.,]/} $line"; done`;
    return new ZnodeWrites(
      lab,
      lab.spawn(["timeout", "1800", "bash", "-c", script, servers.join(",")]),
      flags,
    );
  }

  #acknowledged(): readonly { readonly at: number; readonly key: string }[] {
    return [...this.running.stdout().matchAll(/^(\d+)\d{3} Created (\/writer\/\d+)$/gm)].map((
      [, at, key],
    ) => ({
      at: Number(at),
      key: key ?? "",
    }));
  }

  /**
   * Some more writes are acknowledged: the quorum is held. By the time of each, for what was acknowledged before may not
   * have been read yet; the first may have been on its way.
   */
  async goesOn(when: string): Promise<void> {
    const since = Date.now();
    const more = () => this.#acknowledged().filter(({ at }) => at > since).length;
    await until(`writes go on ${when}`, () => more() >= 3, GOES_ON_MS);
  }

  /** Ends it; this server, once it has caught up, shows each write that was acknowledged. */
  async judge(server: string): Promise<Judged> {
    await this[Symbol.asyncDispose]();
    const said = await zkShellWith(this.flags, this.lab, [server], "sync /writer", "ls /writer");
    const kept = new Set(/^\[(.*)\]$/m.exec(said)?.[1]?.split(", "));
    const written = this.#acknowledged();
    return {
      acknowledged: written.length,
      failed: this.running.stdout().match(/KeeperErrorCode/g)?.length ?? 0,
      lost: written.map(({ key }) => key).filter((key) => !kept.has(key.slice("/writer/".length))),
      stallMs: Math.max(0, ...written.map(({ at }, i) => at - (written[i - 1]?.at ?? at))),
    };
  }

  /** The same, and fails if a write was lost. */
  async judged(server: string): Promise<void> {
    const { acknowledged, lost, stallMs } = await this.judge(server);
    assert.deepEqual(lost, [], "acknowledged writes that were lost");
    console.log(`${acknowledged} writes acknowledged, none lost, longest stall ${stallMs} ms`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.running.kill("SIGTERM");
    await this.running.exited;
  }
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
