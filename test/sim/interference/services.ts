/** The services on which the property No interference is played, with the settings and versions that stories edit. */
import metad from "../../../examples/metad/metad.ts";
import { cephMon } from "../../../plugins/ceph-mon/mod.ts";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import { withDefaults } from "../../../src/authoring/testing/subject.ts";
import { modelOf } from "../../../src/manager/simulator_models.ts";
import type { Target } from "../../../src/model/facts/observation.ts";
import type { Settings } from "../../../src/model/settings/settings.ts";
import type { Plugin } from "../../../src/playbook/contract/define_plugin.ts";
import type { Options } from "../../../src/playbook/contract/options.ts";
import { withHooks } from "../../../src/playbook/dsl/hooks.ts";
import type { Cases } from "../../../src/playbook/dsl/playbook.ts";
import { withoutInput } from "../../../src/sim/input.ts";
import { onDefaultModel } from "../../../src/sim/raft/declared_effects.ts";
import type { SimulatedService } from "../../../src/sim/scenario.ts";
import { cephOptions, controllerFiles, etcdOptions, zookeeperOptions } from "../subject.ts";
import { VETO } from "../veto.ts";

export interface Setting {
  readonly name: string;
  /** The value that the service uses if the setting is not given. */
  readonly byDefault: string;
  readonly before: string;
  readonly edited: string;
}

export interface Kind {
  readonly plugin: Plugin;
  /** The options of a config with these settings. */
  readonly options: (settings: Settings) => Options;
  /** The first two must be equal on all members. The others need not. */
  readonly settings: readonly Setting[];
  /** The config cannot name a setting, so only the members' files have any. */
  readonly hasNoSettingsOption?: true;
  /** What the files of a member that was built by hand have, apart from what the model writes. */
  readonly byHand?: (peerUrl: string, clientUrl: string) => Settings;
  /** The version that the members run, and a later one. */
  readonly versions?: readonly [string, string];
}

const setting = (name: string, byDefault: string, before: string, edited: string): Setting => ({
  name,
  byDefault,
  before,
  edited,
});

const zookeeperAs = (membership: string): Kind => ({
  plugin: zookeeper,
  options: (settings) => ({ ...zookeeperOptions, membership, allowPause: membership === "static", settings }),
  settings: [
    setting("enforceQuota", "false", "true", "false"),
    setting("maxSessionTimeout", "-1", "60000", "9000"),
    setting("maxClientCnxns", "60", "200", "2"),
    setting("snapCount", "100000", "50000", "10"),
  ],
  versions: ["3.8.0", "3.9.6"],
});

export const kinds = {
  etcd: {
    plugin: etcd,
    options: (env) => ({ ...etcdOptions, env }),
    settings: [
      setting("ETCD_QUOTA_BACKEND_BYTES", "2147483648", "4294967296", "2000000"),
      setting("ETCD_MAX_TXN_OPS", "128", "256", "2"),
      setting("ETCD_SNAPSHOT_COUNT", "100000", "5000", "10"),
      setting("ETCD_LOG_LEVEL", "info", "warn", "debug"),
    ],
    byHand: (peerUrl, clientUrl) => ({
      ETCD_LISTEN_PEER_URLS: peerUrl,
      ETCD_LISTEN_CLIENT_URLS: `${clientUrl},http://127.0.0.1:2379`,
      ETCD_ADVERTISE_CLIENT_URLS: clientUrl,
    }),
    versions: ["3.5.33", "3.6.17"],
  },
  zookeeper: zookeeperAs("dynamic"),
  static: zookeeperAs("static"),
  "ceph-mon": {
    plugin: cephMon,
    options: () => cephOptions,
    settings: [setting("mon_lease", "5", "8", ""), setting("mon_election_timeout", "5", "7", "")],
    hasNoSettingsOption: true,
    versions: ["16.2.15", "18.2.7"],
  },
  "kafka-kraft": {
    plugin: kafkaKraft,
    options: (settings) =>
      withDefaults(kafkaKraft.options, {
        settings,
        archives: Object.fromEntries(
          ["4.0.0", "4.1.0"].map((v) => [v, `${"0".repeat(64)}  /srv/kafka-${v}.tgz`]),
        ),
      }),
    settings: [
      setting("broker.session.timeout.ms", "9000", "12000", "90"),
      setting("unclean.leader.election.enable", "false", "false", "true"),
      setting("num.io.threads", "8", "4", "1"),
      setting("num.network.threads", "3", "6", "1"),
    ],
    byHand: () => ({ "process.roles": "controller" }),
    versions: ["4.0.0", "4.1.0"],
  },
  /** A custom plugin, on the default model. */
  metad: { plugin: metad, options: () => withDefaults(metad.options, {}), settings: [] },
} as const satisfies Readonly<Record<string, Kind>>;

export type KindName = keyof typeof kinds;
export const isKindName = (name: string): name is KindName => Object.hasOwn(kinds, name);

/** The service of a config, on its model. */
export function simulated(
  kind: Kind,
  target: Target,
  settings: Settings,
  hasVeto: boolean,
): SimulatedService {
  const { plugin } = kind;
  const options = kind.options(settings);
  const playbook = hasVeto && plugin.playbook
    ? withHooks(plugin.playbook, { beforeChange: () => [VETO] })
    : undefined;
  const { service: name, nodes, version } = target;
  const service = plugin.bind(
    { name, options, nodes, ...version !== undefined && { version } },
    playbook as Cases<unknown> | undefined,
  );
  const model = modelOf({ plugin, options });
  if (model !== undefined) return { service: withoutInput(service), target, model };
  const declared = onDefaultModel(service, target, plugin === kafkaKraft ? controllerFiles : undefined);
  // The default model passes every probe that runs a command, which would drop the veto.
  const steps: typeof service.steps = (change, context) => {
    const own = service.steps(change, context);
    return own.some(({ id }) => id.startsWith(VETO.id)) ? own : declared.service.steps(change, context);
  };
  return { ...declared, service: { ...declared.service, steps } };
}
