/**
 * Writes the settings of a member again if its host was reinstalled and has kept the data.
 *
 * @module
 */
import { configures, given, type HostNode, node, run, sh, step, text } from "quorate";
import type { EtcdOptions } from "../options.ts";

/** Writes the settings again that a member's host has lost. No steps if it has lost none. */
export const tellAgain = (n: HostNode, lost: Readonly<Record<string, string>>, o: EtcdOptions) =>
  given(Object.keys(lost).length > 0 && n, (at) => [
    step(
      `configure:${n.name}`,
      run(sh`etcd_set_keys ${o.unit} ${o.envFile} ${Object.entries(lost).map(([k, v]) => text`${k}=${v}`)}`),
      {
        title: `restore the lost settings of ${n.name}`,
        on: node(at),
        effect: configures(n, "formed"),
        idempotent: true,
      },
    ),
  ]);
