/**
 * Disables a variable if a flag has the same setting, because etcd does not start with both.
 *
 * @module
 */
import { configures, given, type HostNode, node as onNode, run, sh, step, text } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { type EtcdSettings, flagged, shadowed } from "./sources.ts";

/** `etcd_set_keys` disables a variable when it is given the value of its flag. No steps if there are no such variables. */
export function unshadow(node: HostNode, settings: EtcdSettings | undefined, options: EtcdOptions) {
  if (settings === undefined || !options.configureMembers) return [];
  const keys = shadowed(settings);
  const words = keys.map((key) => text`${key}=${flagged(settings, key) ?? ""}`);
  return given(keys.length > 0, () => [
    step(`unshadow:${node.name}`, run(sh`etcd_set_keys ${options.unit} ${options.envFile} ${words}`), {
      title: `remove ${keys.join(", ")} from ${options.envFile} on ${node.name}: ` +
        "etcd does not start if a setting is both a variable and a flag",
      on: onNode(node),
      effect: configures(node, "unchanged"),
      idempotent: true,
    }),
  ]);
}
