/**
 * The task that closes a member's files of settings to other users, if the config puts a secret into them.
 *
 * A write closes the file first (src/node/shell/secret_files.sh). This task covers the rest: a file that was written earlier, one
 * whose reader was unknown before the first start, and one that the service has rewritten. It restarts nothing.
 *
 * @module
 */
import { isSecret, type Settings } from "../model/settings/settings.ts";
import { type Command, sh } from "./dsl/command.ts";
import { configures } from "./dsl/effect.ts";
import { run, step } from "./dsl/step.ts";
import type { Task } from "./dsl/task.ts";
import { node as onNode } from "./dsl/where.ts";

/** The settings of the config that Quorate keeps in files of the members. */
export interface SettingsInFiles {
  readonly settings: Settings;
  /** The paths, as shell words. `$pid` is the member's process. */
  readonly files: Command;
}

const NAME = "close-secrets";

/** Reads the output of `quorate_exposed_files`. */
function exposedIn(output = ""): { readonly ids: readonly string[]; readonly files: readonly string[] } {
  const [reader = "", ...files] = output.split("\n");
  return { ids: reader.match(/\d+/g) ?? [], files };
}

/** The task, or none if no setting is a secret. */
export function secretFileTasks<O>({ settings, files }: SettingsInFiles): readonly Task<O>[] {
  if (!Object.entries(settings).some(([key, value]) => isSecret(key, value))) return [];
  return [{
    name: NAME,
    every: "1ms",
    check: () => sh`quorate_exposed_files "$pid" ${files}`,
    due({ output }) {
      const [first] = exposedIn(output).files;
      return first && `every user can read a secret in ${first}`;
    },
    steps({ node, seen }) {
      const exposed = exposedIn(seen.nodes[node.name]?.tasks?.[NAME]);
      const command =
        sh`for exposed in ${exposed.files}; do quorate_close_file "$exposed" ${exposed.ids} || exit; done`;
      return [step(`${NAME}:${node.name}`, run(command), {
        title: `close the settings of ${node.name} to other users`,
        on: onNode(node),
        effect: configures(node, "unchanged"),
        idempotent: true,
      })];
    },
  }];
}
