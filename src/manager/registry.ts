/**
 * The list of the built-in plugins and config sections, and the binding of a config's service to its plugin. Add a new
 * plugin here, and also in extensions.ts if it is loaded lazily.
 *
 * @module
 */
import { cephMonOptions } from "../../plugins/ceph-mon/options_spec.ts";
import * as etcd from "../../plugins/etcd/mod.ts";
import { kafkaKraftOptions } from "../../plugins/kafka-kraft/options_spec.ts";
import { zookeeperOptions } from "../../plugins/zookeeper/options_spec.ts";
import { installCommandsOf } from "../config/versions_and_archives.ts";
import type { Config, ServiceConfig } from "../config/config.ts";
import type { ConfigFormat } from "../config/format.ts";
import { targetIn } from "../config/targets.ts";
import { wantsDefaultBackups } from "../model/policy/backup_policy.ts";
import { backupSection } from "../features/backup/config.ts";
import { defragSection } from "../features/defrag/config.ts";
import { drillSection } from "../features/drill/config.ts";
import { rebootSection } from "../features/maintenance/config.ts";
import { DEFRAG_DEFAULTS } from "../model/policy/defrag_thresholds.ts";
import { memberOn, type Target } from "../model/facts/observation.ts";
import { approvedBy, approving } from "../model/policy/allowed_work.ts";
import type { Request } from "../model/runs/request.ts";
import type { Plugin } from "../playbook/contract/define_plugin.ts";
import type { Cases } from "../playbook/dsl/playbook.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { lazyPlugin } from "../playbook/contract/lazy_plugin.ts";
import { bindPerNode } from "../playbook/contract/per_node.ts";

/**
 * The built-in plugins. The first is the default of `quorate init`. Authors import `module` as `quorate/plugins/NAME`;
 * if it is a string, extensions.ts resolves it. Only the simulator loads `simulation`, and a plugin without one runs on
 * the default Raft model.
 */
export const builtIn = [
  { plugin: etcd.etcd, module: etcd, simulation: () => import("../sim/etcd/model.ts") },
  {
    plugin: lazyPlugin(
      { name: "zookeeper", options: zookeeperOptions, upgrades: true, backup: true },
      async () => (await import("../../plugins/zookeeper/mod.ts")).zookeeper,
    ),
    module: "zookeeper",
    simulation: () => import("../sim/zookeeper/model.ts"),
  },
  {
    plugin: lazyPlugin(
      { name: "ceph-mon", options: cephMonOptions, upgrades: true, backup: true },
      async () => (await import("../../plugins/ceph-mon/mod.ts")).cephMon,
    ),
    module: "cephMon",
    simulation: () => import("../sim/ceph/model.ts"),
  },
  {
    plugin: lazyPlugin(
      { name: "kafka-kraft", options: kafkaKraftOptions, upgrades: true },
      async () => (await import("../../plugins/kafka-kraft/mod.ts")).kafkaKraft,
    ),
    module: "kafkaKraft",
    simulation: undefined,
  },
] as const;

export const plugins: readonly Plugin[] = builtIn.map(({ plugin }) => plugin);

/** Loads every built-in plugin, for code that binds services without the config loader. */
export async function loadPlugins(): Promise<void> {
  await Promise.all(plugins.map((plugin) => plugin.load?.()));
}

export const configFormat: ConfigFormat = {
  plugins,
  sections: [backupSection, defragSection, drillSection, rebootSection],
};

/** A service bound to its plugin, and its target. */
interface Bound {
  readonly service: Service;
  readonly target: Target;
}

/** Binds a service of a config. Pass `targetOf` to share its work between several services of one config. */
export function bind(
  config: Config,
  configured: ServiceConfig,
  targetOf = targetIn(config),
  request?: Request,
): Bound {
  const serviceConfig = request?.do === "defrag" ? withDefragRequest(configured, request) : configured;
  const { own, playbook } = serviceConfig;
  const isDefaultBackup = request?.do !== "backup" && wantsDefaultBackups(serviceConfig.policy);
  const described = serviceOf(config, serviceConfig, playbook?.cases, isDefaultBackup);
  const guarded = own?.guard(described) ?? described;
  const service = {
    ...playbook?.guard(guarded) ?? guarded,
    installCommands: installCommandsOf(serviceConfig.options),
    ...serviceConfig.provision && { provision: serviceConfig.provision },
  };
  const nextLeader = request?.do === "moveLeader" ? request.to : undefined;
  const target = targetOf({ ...serviceConfig, policy: approving(serviceConfig.policy, approvedBy(request)) });
  return { service: nextLeader === undefined ? service : withNextLeader(service, nextLeader), target };
}

/** Adds the request to `policy.defrag`, so that the plugin creates its tasks even if the config has no such policy. */
const withDefragRequest = (serviceConfig: ServiceConfig, { sinceMs }: Request<"defrag">): ServiceConfig => ({
  ...serviceConfig,
  policy: {
    ...serviceConfig.policy,
    defrag: { ...serviceConfig.policy.defrag ?? DEFRAG_DEFAULTS, requestedMs: sinceMs },
  },
});

/** Makes `node` the next leader, by overriding the derived value `heir` to which playbooks transfer leadership. */
export const withNextLeader = (service: Service, node: string): Service => ({
  ...service,
  derived: (key, seen, desired) => {
    if (key === "heir") return memberOn(seen, node)?.id;
    if (!key.startsWith("successor-")) return service.derived(key, seen, desired);
    // A plugin in the short form derives several values about the next leader, so pass it only this candidate.
    const members = seen.members.filter((member) => member.node === node);
    return service.derived(key, { ...seen, members }, desired);
  },
});

/** Binds a service of a config with this playbook, or else with its plugin's. */
export const serviceOf = (
  { nodes }: Config,
  { name, plugin, options, nodeOptions, version, policy }: ServiceConfig,
  playbook?: Cases<unknown>,
  isDefaultBackup = false,
): Service => {
  const backup = {
    verify: policy.backup === false ? undefined : policy.backup.verify,
    isDefault: isDefaultBackup,
    timeoutMs: policy.deadlineMs,
  };
  return bindPerNode(
    plugin,
    { name, options, nodeOptions, nodes, version, defrag: policy.defrag, backup },
    playbook,
  );
};
