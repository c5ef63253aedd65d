import { cephMon } from "../../plugins/ceph-mon/mod.ts";
import { etcd } from "../../plugins/etcd/mod.ts";
import { zookeeper } from "../../plugins/zookeeper/mod.ts";
import type { Config, ServiceConfig } from "../config/config.ts";
import { targetIn } from "../config/targets.ts";
import type { Target } from "../model/observation.ts";
import type { Plugin } from "../playbook/options.ts";
import type { Cases } from "../playbook/playbook.ts";
import type { Service } from "../playbook/plugin.ts";

/** The plugins that are built in. */
export const plugins: readonly Plugin[] = [etcd, zookeeper, cephMon];

/** A service bound to its plugin, and what a run wants of it. */
export interface Bound {
  readonly service: Service;
  readonly target: Target;
}

/** Binds a service of a config. `targetOf` is worth passing for many services of one config. */
export function bind(config: Config, one: ServiceConfig, targetOf = targetIn(config)): Bound {
  const target = targetOf(one);
  const { own, playbook } = one;
  const described = serviceOf(config, one, playbook?.cases);
  const service = own?.guard(described) ?? described;
  return { service: playbook?.guard(service) ?? service, target };
}

/** A service of a config by this playbook, or by its plugin's. */
export const serviceOf = (
  { nodes }: Config,
  { name, plugin, options, version }: ServiceConfig,
  playbook?: Cases<unknown>,
): Service => plugin.bind({ name, options, nodes, version }, playbook);
