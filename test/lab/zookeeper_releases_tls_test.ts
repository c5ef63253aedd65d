/**
 * Real releases of ZooKeeper verify the names in certificates as `verified_names.ts` says. The servers run on loopback, where
 * the reverse lookup of 127.0.0.1 gives `localhost`.
 */
import assert from "node:assert/strict";
import { cached } from "../hosts/later.ts";
import { fromMaven } from "../hosts/maven.ts";
import { until } from "../hosts/mod.ts";
import { sh } from "../hosts/process.ts";
import { provide } from "../hosts/setup.ts";
import { verifiedNames } from "../../plugins/zookeeper/certs/verified_names.ts";
import { furtherTest } from "./scope.ts";

/** Each release, with the hash that `fromMaven` expects. */
const RELEASES = {
  "3.9.5": "97c9c4ea91a932f0a69e33f4ceffd5fb77de6c335c05234afe21f3fe353f033c",
  "3.9.6": "0039c209e8ca838a03c9d2e854e06619a29692552278b2a6a14858b89c8d2658",
  "3.10.0": "1a1966b538b6150fd14803c6c5d458b0b9371d15060be488f592d2d4ca985302",
} as const;
type Release = keyof typeof RELEASES;
type Settings = Readonly<Record<string, string>>;

const CERTIFICATES = `cd "$1"
  new() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name -keyout $name.key -out $name.crt "$@"; }
  leaf() { new $1 -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=$2; cat $1.key $1.crt >$1.pem; }
  new ca; leaf named DNS:localhost; leaf addressed DNS:localhost,IP:127.0.0.1; leaf shared DNS:zookeeper.invalid`;

function freePorts(count: number): readonly number[] {
  const listeners = Array.from({ length: count }, () => Deno.listen({ hostname: "127.0.0.1", port: 0 }));
  for (const listener of listeners) listener.close();
  return listeners.map(({ addr }) => addr.port);
}

/** Starts the two servers of an ensemble with this certificate. They never serve if one rejects the other. */
async function startPair(release: Release, certificate: string, settings: Settings) {
  await provide({ "openjdk-17-jre-headless": "ZooKeeper's Java", maven: "fetches ZooKeeper's jars" });
  await fromMaven("zookeeper", release, RELEASES[release]).provide();
  const cleanUp = new AsyncDisposableStack();
  const dir = cleanUp.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  await sh(CERTIFICATES, [dir]);
  const ports = freePorts(4);
  for (const id of [1, 2]) {
    await sh('mkdir "$1/$2" && echo "$2" >"$1/$2/myid"', [dir, String(id)]);
    const config = {
      tickTime: 2000,
      initLimit: 30,
      syncLimit: 30,
      dataDir: `${dir}/${id}`,
      "admin.enableServer": false,
      sslQuorum: true,
      "ssl.quorum.keyStore.location": `${dir}/${certificate}.pem`,
      "ssl.quorum.trustStore.location": `${dir}/ca.crt`,
      "ssl.quorum.trustStore.type": "PEM",
      "server.1": `localhost:${ports[0]}:${ports[1]}`,
      "server.2": `localhost:${ports[2]}:${ports[3]}`,
      ...settings,
    };
    await Deno.writeTextFile(
      `${dir}/${id}.cfg`,
      Object.entries(config).map((pair) => pair.join("=")).join("\n"),
    );
    const java = `exec /usr/bin/java -Xmx96m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$1" \
      org.apache.zookeeper.server.quorum.QuorumPeerMain "$2.cfg" >"$2.log" 2>&1`;
    const args = ["-c", java, "sh", `${cached(`zookeeper-${release}`)}/zookeeper.jar`, `${dir}/${id}`];
    cleanUp.use(new Deno.Command("sh", { args, stdin: "null" }).spawn());
  }
  const log = (): Promise<string> => sh('cat "$1"/*.log 2>/dev/null || :', [dir]);
  return { log, [Symbol.asyncDispose]: () => cleanUp.disposeAsync() };
}

const ELECTED = /LEADER ELECTION TOOK/;
const REJECTED = /No subject alternative|No name matching|Failed to verify|certificate_unknown/;

/** Whether the certificate meets what Quorate expects this release to require. */
function isExpectedToPass(release: Release, certificate: string, settings: Settings): boolean {
  const { incoming, outgoing } = verifiedNames(release, (key) => settings[key]) ?? {};
  if (certificate === "shared") return incoming === undefined && outgoing === undefined;
  return certificate === "addressed" || incoming === undefined || incoming === "ip-or-name";
}

const NO_FIPS = { "fips-mode": "false" };
const NO_CLIENTS = { "ssl.quorum.clientHostnameVerification": "false" };
const LOOKUPS = { "ssl.quorum.allowReverseDnsLookup": "true" };

const CASES: readonly (readonly [Release, certificate: string, Settings])[] = [
  ["3.9.5", "shared", {}],
  ["3.9.5", "shared", NO_FIPS],
  ["3.9.6", "named", {}],
  ["3.9.6", "addressed", {}],
  ["3.9.6", "named", NO_FIPS],
  ["3.9.6", "named", NO_CLIENTS],
  ["3.9.6", "shared", NO_CLIENTS],
  ["3.9.6", "named", { "ssl.quorum.clientAuth": "none" }],
  ["3.9.6", "shared", { "ssl.quorum.hostnameVerification": "false" }],
  ["3.10.0", "named", LOOKUPS],
  ["3.10.0", "named", NO_FIPS],
  ["3.10.0", "named", { ...NO_FIPS, ...LOOKUPS }],
];

for (const [release, certificate, settings] of CASES) {
  const passes = isExpectedToPass(release, certificate, settings);
  const verdict = passes ? "accepts" : "rejects";
  furtherTest(
    `ZooKeeper ${release} with ${JSON.stringify(settings)} ${verdict} the ${certificate} certificate`,
    async () => {
      await using pair = await startPair(release, certificate, settings);
      const hasResult = (log: string): boolean => ELECTED.test(log) || REJECTED.test(log);
      await until(
        "the servers elect a leader or reject each other",
        async () => hasResult(await pair.log()),
        180_000,
      )
        .catch(async (error: Error) => assert.fail(`${error.message}\n${(await pair.log()).slice(-3000)}`));
      const log = await pair.log();
      assert.equal(ELECTED.test(log), passes, log.slice(-3000));
    },
  );
}
