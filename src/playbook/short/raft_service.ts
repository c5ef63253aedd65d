/**
 * The short form of a plugin. The other files of this folder derive its parts.
 *
 * @module
 */
import { definePlugin, type Plugin } from "../contract/define_plugin.ts";
import type { OptionsSpec } from "../contract/options.ts";
import { describe, optionsOf } from "./describe.ts";
import { discoveryOf } from "./discovery.ts";
import { playbookOf } from "./playbook.ts";
import { backupOf } from "./recovery.ts";
import type { RaftService, Spec } from "./spec.ts";
import { validateSpec } from "./validate.ts";
import { adoptWith } from "../checks/remarks.ts";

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
