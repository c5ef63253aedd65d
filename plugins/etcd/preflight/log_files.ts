/**
 * etcd opens its log files at its start, creates no folder, and exits on an error (`setupLogging` in embed/config_logging.go). The test
 * start logs to standard error instead, so the files have a test of their own.
 *
 * A join creates the folder of a file that the config names, as it creates the data directory. A path from the node is only tested:
 * etcd's user may be able to edit it, and would then get a folder anywhere.
 *
 * @module
 */
import {
  type Command,
  configures,
  given,
  type HostNode,
  type Need,
  node as onNode,
  type NodeFacts,
  run,
  type Settings,
  sh,
  step,
} from "quorate";
import type { EtcdOptions } from "../options.ts";
import { joinEdits } from "../settings/config_file/join.ts";
import { inEffect } from "../settings/effective.ts";
import { type SettingsContext, settingsToJoin } from "../settings/member_settings.ts";
import { configFileOf, isOn, overriding, UNREAD } from "../settings/sources.ts";

const OUTPUTS = "ETCD_LOG_OUTPUTS";

/** The absolute paths in a list of outputs. A device and a path that a shell fills in are left out. */
const filesIn = (outputs = ""): readonly string[] =>
  outputs.split(",").map((output) => output.trim().replace(/^file:\/\//, ""))
    .filter((path) => path.startsWith("/") && !/^\/(dev|proc)\/|\$/.test(path));

/** The files that etcd must be able to open after these settings were written. The paths of a container are not those of its host. */
function filesAfter(
  written: Settings,
  facts: NodeFacts | undefined,
  options: EtcdOptions,
): readonly string[] {
  const present = facts?.settings ?? {};
  function valueOf(key: string): string | undefined {
    const own = inEffect(present, key)?.value;
    if (configFileOf(present) !== undefined) return written[key] ?? own;
    return present[UNREAD] === undefined ? overriding(present, key) ?? written[key] ?? own : own;
  }
  // With rotation, etcd creates the folder itself, and ignores errors.
  const opensAtStart = !isOn(valueOf("ETCD_ENABLE_LOG_ROTATION"));
  return opensAtStart && !options.container && options.manifest === undefined
    ? filesIn(valueOf(OUTPUTS))
    : [];
}

function filesToJoin(node: HostNode, cluster: SettingsContext): readonly string[] {
  const facts = cluster.seen.nodes[node.name];
  const written = configFileOf(facts?.settings ?? {}) === undefined
    ? settingsToJoin(node, cluster, facts?.installed)
    : joinEdits(node, cluster, facts?.installed);
  return filesAfter(written, facts, cluster.options);
}

const isInConfig = (file: string, { env }: EtcdOptions): boolean => filesIn(env[OUTPUTS]).includes(file);

/** Creates the missing folders for the log files of the config. The unit must exist. */
export function createLogFolders(node: HostNode, cluster: SettingsContext) {
  const { options } = cluster;
  const files = filesToJoin(node, cluster).filter((file) => isInConfig(file, options));
  return given(files.length > 0, () => [
    step(`log-folder:${node.name}`, run(sh`etcd_create_log_folders ${options.unit} ${files}`), {
      title: `create the folder of ${files.join(" and ")} on ${node.name}, if it is missing`,
      on: onNode(node),
      effect: configures(node, "unchanged"),
      idempotent: true,
    }),
  ]);
}

/** The test that a joining node could open its log files. */
export function logFileTests(node: HostNode, cluster: SettingsContext): readonly Pick<Need, "id" | "test">[] {
  const { options } = cluster;
  return filesToJoin(node, cluster).map((file, index) => ({
    id: index === 0 ? "log-file" : `log-file-${index + 1}`,
    test: sh`etcd_needs_log_file ${options.user} ${file} ${
      isInConfig(file, options) ? "created" : "existing"
    }`,
  }));
}

/** The same for a member that restarts with these changes. It goes before the rest of the restart preflight. */
export const canLogAgain = (changes: Settings, facts: NodeFacts | undefined, options: EtcdOptions): Command =>
  filesAfter(changes, facts, options)
    .reduce((tests, file) => sh`${tests}etcd_can_log_again ${file} && `, sh``);
