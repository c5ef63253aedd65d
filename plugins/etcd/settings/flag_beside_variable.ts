/**
 * Disables a variable if a flag has the same setting, because etcd does not start with both.
 *
 * @module
 */
import { configures, given, type HostNode, node, run, sh, step, text } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { type EtcdSettings, flagged, shadowed } from "./sources.ts";

/** Puts variables out of force beside which a flag stands: etcd does not start with both. No steps where there are none. */
export const unshadow = (n: HostNode, told: EtcdSettings | undefined, options: EtcdOptions) => {
  const keys = told === undefined || !options.configureMembers ? [] : shadowed(told);
  const words = keys.map((key) => text`${key}=${told === undefined ? "" : flagged(told, key) ?? ""}`);
  return given(keys.length > 0 && n, (at) => [
    step(`unshadow:${n.name}`, run(sh`etcd_set_keys ${options.unit} ${options.envFile} ${words}`), {
      title: `remove ${
        keys.join(", ")
      } from ${options.envFile} on ${n.name}: etcd does not start if a setting is both a variable and a flag`,
      on: node(at),
      effect: configures(n, "unchanged"),
      idempotent: true,
    }),
  ]);
};
