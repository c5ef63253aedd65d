/** Generates configs of the built-in plugins, with the keys that can change what a run does. */
import assert from "node:assert/strict";
import fc from "fast-check";
import { stringify } from "yaml";
import { parseConfig } from "../../src/config/read.ts";
import { configFormat, loadPlugins } from "../../src/manager/registry.ts";
import { simulationFor } from "../../src/manager/simulator_models.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";

await loadPlugins();

export interface Generated {
  readonly version: 1;
  readonly nodes: Readonly<Record<string, object>>;
  readonly services: {
    readonly store: {
      readonly plugin: string;
      readonly members: readonly string[];
      readonly options?: Readonly<Record<string, unknown>>;
      readonly [key: string]: unknown;
    };
  };
}

type Keys = Readonly<Record<string, fc.Arbitrary<unknown>>>;

const one = fc.constantFrom;
const rarely = <T>(value: fc.Arbitrary<T>, oneIn: number): fc.Arbitrary<T | undefined> =>
  fc.oneof({ arbitrary: fc.constant(undefined), weight: oneIn - 1 }, { arbitrary: value, weight: 1 });
/** Generates a map in which each key is present with a probability of 1 in `oneIn`. */
const some = (keys: Keys, oneIn = 5): fc.Arbitrary<Record<string, unknown>> =>
  fc.record(Object.fromEntries(Object.entries(keys).map(([key, value]) => [key, rarely(value, oneIn)])));
const merged = (
  ...maps: readonly fc.Arbitrary<object | undefined>[]
): fc.Arbitrary<Record<string, unknown>> => fc.tuple(...maps).map((all) => Object.assign({}, ...all));

const policy = merged(
  some({
    stabilize: one("0s", "100ms", "30s", "5m", "2h"),
    deadAfter: one("0s", "10m", "1d"),
    deadline: one("1s", "30s", "2m", "1h", "1d"),
    joinTimeout: one("1s", "20s", "2m", "1d"),
    backup: one(false, { keep: 1 }, { every: "1h" }, { every: "1m", verify: false, copyTo: ["/mnt/copies"] }),
    reboot: one({ window: "02:00-05:00" }),
    removalWindow: one("0s", "1h", "7d"),
    replaceAfter: one("1s", "30s", "2m", "1d"),
    replaceLimit: one(1, 100),
    moveAll: fc.boolean(),
    removeUnfenced: fc.boolean(),
    stopDependents: one(true, ["patroni.service"]),
    repairTries: one(1, 2, 20, 1_000_000),
    alertAfter: one("0s", "1h"),
    upgrade: some({ pause: one("after-first", "before-last"), downgrade: fc.boolean() }, 2),
  }),
  some({ paused: fc.boolean(), readOnly: one("another team manages it") }, 15),
);

const issue = one({ ca: "pki" }, { command: ["sign"], lifetime: "2d" });

const sources = (versions: readonly string[], ending: string): fc.Arbitrary<object | undefined> =>
  rarely(
    fc.tuple(fc.subarray([...versions], { minLength: 1 }), fc.boolean()).map(([all, isCommand]) =>
      isCommand
        ? { installCommands: Object.fromEntries(all.map((v) => [v, `install-service ${v}`])) }
        : { archives: Object.fromEntries(all.map((v) => [v, `${"0".repeat(64)}  /srv/${v}.${ending}`])) }
    ),
    2,
  );

const PLUGINS = {
  etcd: {
    versions: ["3.4", "3.5", "3.5.33", "3.6", "3.6.17", "3.7"],
    policy: some({ defrag: one(true, { compact: true, window: "02:00-05:00" }) }),
    own: { dataDir: one("/data/etcd"), peerPort: one(12380), clientPort: one(12379), memberName: one("own") },
    options: merged(
      some({
        unit: one("etcd3.service", "etcd-{node}.service"),
        dataDir: one("/srv/my etcd", "/var/lib/{node}.etcd"),
        walDir: one("/wal/etcd"),
        envFile: one("/etc/etcd.env"),
        memberName: one("etcd-{node}"),
        clientPort: one(4001),
        peerPort: one(7001),
        ctlEnv: one("/etc/etcdctl.env"),
        binary: one("/usr/local/bin/etcd"),
        toolsDir: one("/opt/etcd"),
        configureMembers: fc.boolean(),
        env: one({ ETCD_QUOTA_BACKEND_BYTES: "8589934592" }, {
          ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK: "true",
        }),
      }),
      some({
        manifest: one("/etc/kubernetes/manifests/etcd.yaml"),
        container: one(true),
        autoTls: one("peers", "clients", "both"),
      }, 10),
      some({
        tls: merged(
          one({ ca: "/pki/ca.crt", cert: "/pki/own.crt", key: "/pki/own.key" }),
          rarely(
            one({ peerCa: "/pki/peer-ca.crt", peerCert: "/pki/{node}.crt", peerKey: "/pki/{node}.key" }),
            4,
          ),
          some({
            issue,
            only: one("peers", "clients"),
            plainClients: fc.boolean(),
            clientCertAuth: one(false),
          }, 3),
        ),
      }, 3),
      fc.oneof(
        ...["tar.gz", "deb"].map((ending) =>
          sources(["3.4.23", "3.5.30", "3.5.33", "3.6.17", "3.7.4"], ending)
        ),
      ),
    ),
  },
  zookeeper: {
    versions: ["3.8", "3.9", "3.9.3", "3.9.6"],
    policy: one({}),
    own: { dataDir: one("/data/zk"), quorumPort: one(12888), clientPort: one(12181) },
    options: merged(
      some({ membership: one("static"), allowPause: one(true) }, 3),
      some({
        unit: one("zk.service", "zk-{node}.service"),
        dataDir: one("/srv/my zk"),
        dataLogDir: one("/txn/zk"),
        config: one("/opt/zk/zoo.cfg"),
        clientPort: one(2281),
        electionPort: one(3999),
        clientPortBound: one(true),
        auth: one("/etc/zk.auth"),
        ensemble: one("5f3c09a1 9"),
        configureMembers: fc.boolean(),
      }),
      some({
        initScript: one(true),
        container: one(true),
        clientTls: one(true),
        clientSasl: one("/etc/jaas.conf"),
      }, 10),
      rarely(
        fc.oneof(
          one(
            { settings: { tickTime: "500", "autopurge.purgeInterval": "1" } },
            { settings: { sslQuorum: "true" } },
            { settings: { sslQuorum: "true", portUnification: "false" } },
            { settings: { "quorum.auth.enableSasl": "true", "quorum.auth.learnerRequireSasl": "true" } },
          ),
          issue.map((issue) => ({
            tls: { issue },
            settings: {
              sslQuorum: "true",
              portUnification: "false",
              "ssl.quorum.keyStore.location": "/pki/own.pem",
              "ssl.quorum.trustStore.location": "/pki/ca.pem",
            },
          })),
        ),
        2,
      ),
      sources(["3.8.0", "3.9.3", "3.9.6"], "deb"),
    ),
  },
  "ceph-mon": {
    versions: ["16.2", "18.2", "18.2.7", "20.2"],
    policy: one({}),
    own: undefined,
    options: merged(
      some({ createCluster: one(true) }, 2),
      some({
        ids: one({ n1: "a", n2: "b" }),
        port: one(3301),
        legacyPort: one(0, 6790),
        recoverUnverified: one(true),
        restoreBesideOsds: one(true),
      }),
      sources(["16.2.15", "18.2.7", "20.2.4"], "deb"),
    ),
  },
} as const;

const addresses = one<(at: number) => string>(
  (at) => `10.0.0.${at}`,
  (at) => `10.0.0.${at}`,
  (at) => `fd00::${at}`,
  (at) => `node${at}.example.org`,
);

const configOf = (plugin: keyof typeof PLUGINS): fc.Arbitrary<Generated> => {
  const { versions, own, options, policy: more } = PLUGINS[plugin];
  return fc.record({
    members: one(1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 7),
    spares: one(0, 0, 0, 1, 1, 2),
    free: one(0, 1, 2),
    zones: rarely(one(2, 3), 5),
    address: addresses,
    service: merged(
      fc.record({ options, policy: merged(policy, more) }),
      some({
        version: one(...versions),
        publish: one([{ format: "json", file: "/run/members.json" }]),
        ...own && { nodeOptions: fc.record({ n1: some(own, 2) }) },
      }),
    ),
  }).map(({ members, spares, free, zones, address, service }) => {
    const names = Array.from({ length: members + spares + free }, (_, at) => `n${at + 1}`);
    const labels = (at: number) => zones && { labels: { zone: `z${at % zones}` } };
    return {
      version: 1,
      nodes: Object.fromEntries(names.map((name, at) => [name, { host: address(at + 1), ...labels(at) }])),
      services: {
        store: {
          plugin,
          members: names.slice(0, members),
          spares: names.slice(members, members + spares),
          ...service,
        },
      },
    };
  });
};

const configs = fc.oneof(configOf("etcd"), configOf("zookeeper"), configOf("ceph-mon"));

/** Generates the config for a seed. The same seed gives the same config. */
export const generatedConfig = (seed: number): Generated =>
  fc.sample(configs, { seed, numRuns: 1, unbiased: true })[0] ?? assert.fail();

export const yamlOf = (config: Generated): string => stringify(config, { aliasDuplicateObjects: false });

/** What `quorate simulate` plays for a config. Throws if the config is invalid. */
export function subjectOf(generated: Generated): SimulatedService {
  const text = yamlOf(generated);
  const { config, problems } = parseConfig(text, "quorate.yaml", configFormat);
  const [service] = config?.services ?? [];
  assert.ok(config && service, `${text}\n${JSON.stringify(problems)}`);
  return simulationFor({ config, service })?.subject ?? assert.fail();
}

const named = Deno.args.filter((arg) => /^\d+$/.test(arg)).map(Number);
export const isRangeNamed = named.length > 0;

/** The range that the arguments `FIRST LAST` name; without them, the first `count` seeds. */
export function seedsOf(count: number): readonly number[] {
  const [first = 1, last = isRangeNamed ? first : count] = named;
  assert.ok(last >= first, "Name the first and the last seed");
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}
