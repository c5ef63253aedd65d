/**
 * The short form of a plugin. `src/playbook/short` derives its parts, and this file passes them to the released `definePlugin`.
 *
 * @module
 */
import type { Plugin } from "../playbook/contract/define_plugin.ts";
import type { OptionsSpec } from "../playbook/contract/options.ts";
import { describe, optionsOf } from "../playbook/short/describe.ts";
import { discoveryOf } from "../playbook/short/discovery.ts";
import { playbookOf } from "../playbook/short/playbook.ts";
import { backupOf } from "../playbook/short/recovery.ts";
import type { RaftService, Spec } from "../playbook/short/spec.ts";
import { validateSpec } from "../playbook/short/validate.ts";
import { adoptWith } from "./adoption.ts";
import { definePlugin } from "./plugin_hooks.ts";

/**
 * Makes a plugin from the commands of a service. Quorate derives the playbook, the start guard, adoption, backups and recovery.
 * examples/ovsdb/ovsdb.ts is a complete example. Throws TypeError for a missing, unknown or contradictory field.
 */
export function raftService<const S extends OptionsSpec = Record<never, never>>(
  service: RaftService<S>,
): Plugin;
export function raftService(spec: Spec): Plugin {
  validateSpec(spec);
  const adopt = adoptWith(discoveryOf(spec));
  return definePlugin({
    name: spec.name,
    options: optionsOf(spec),
    playbook: playbookOf(spec),
    describe: ({ options, nodes }) => describe(spec, { options, nodes }),
    adopt: spec.override?.adopt?.(adopt) ?? adopt,
    ...spec.backup && { backup: backupOf(spec) },
    readSnapshot: async (file) => ({
      revision: undefined,
      hash: await file.sha256(file.size),
      damage: undefined,
    }),
  });
}
