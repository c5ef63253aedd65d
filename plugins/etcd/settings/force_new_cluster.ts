/**
 * `force-new-cluster`: at its next start a member with data removes all other members, and serves alone. These stop, and lose
 * what was written without it. It is meant for one start after a lost quorum, and is easily left behind then (seen on 3.4.23).
 *
 * @module
 */
import {
  advise,
  type Change,
  configures,
  given,
  type HostNode,
  node as onNode,
  type Observation,
  type Refusal,
  run,
  sh,
  step,
} from "quorate";
import type { EtcdOptions } from "../options.ts";
import { startOf } from "../versions/rules.ts";
import { configFileOf, type EtcdSettings, FORCE, FORCED, isOn, OVERRULED, UNREAD } from "./sources.ts";

/** The setting that turns `force-new-cluster` off. */
export const FORCE_OFF = { [FORCE]: "false" } as const;

/** Whether the setting is on, and Quorate can turn it off in the environment file. */
export function isWritable(settings: EtcdSettings, { configureMembers }: EtcdOptions): boolean {
  const isSetByVariable = isOn(settings[FORCE]) && (settings[FORCED] ?? FORCE) === FORCE;
  const envFileDecides = configFileOf(settings) === undefined && settings[OVERRULED] === undefined &&
    settings[UNREAD] === undefined;
  return configureMembers && isSetByVariable && envFileDecides;
}

/** Where an operator finds the setting. Undefined if the next start does not get it. */
export function forceNewClusterSource(
  settings: EtcdSettings,
  { unit, envFile }: EtcdOptions,
): { readonly setting: string; readonly file: string } | undefined {
  const source = settings[FORCED];
  if (source?.startsWith("/")) return { setting: "force-new-cluster", file: source };
  const inFile = configFileOf(settings) === undefined && settings[UNREAD] === undefined &&
    isOn(settings[FORCE]);
  if (inFile && (source ?? FORCE) === FORCE) return { setting: FORCE, file: envFile };
  return source === undefined ? undefined : { setting: source, file: `${unit} and the files that it reads` };
}

/** The nodes on which a change starts etcd, either directly or as part of a join. */
function started(change: Change): readonly HostNode[] {
  if (change.case === "bootstrap" || change.case === "restart") return change.nodes;
  const start = startOf(change);
  return start === undefined ? [] : [start.node];
}

/** Refuses to start a member that would leave its cluster, where Quorate cannot prevent that. */
export function wouldLeave(options: EtcdOptions, change: Change, seen: Observation): Refusal | undefined {
  for (const { name } of started(change)) {
    // If the node has the only member, there is no other member to remove.
    if (seen.members.length > 0 && seen.members.every((member) => member.node === name)) continue;
    const settings = seen.nodes[name]?.settings;
    const source = settings === undefined || isWritable(settings, options)
      ? undefined
      : forceNewClusterSource(settings, options);
    if (source === undefined) continue;
    return {
      rule: "node",
      evidence:
        `at its next start etcd on ${name} would remove all other members and serve alone (${source.setting})`,
      unblock: advise(
        { unset: [source.setting, source.file], on: name },
        ";",
        { doNot: ["start", "etcd there until then"] },
      ),
      reason: { kind: "unsupported", what: "forceNewCluster", node: name },
      preconditions: [{
        kind: "hostSetting",
        node: name,
        setting: source.setting,
        value: null,
        file: source.file,
      }],
    };
  }
  return undefined;
}

/** Turns the setting off before a stopped member is started, if its environment file has it. */
export const clearForceNewCluster = (node: HostNode, seen: Observation, options: EtcdOptions) =>
  given(isWritable(seen.nodes[node.name]?.settings ?? {}, options), () => [
    step(
      `together:${node.name}`,
      run(sh`etcd_set_keys ${options.unit} ${options.envFile} ${`${FORCE}=false`}`),
      {
        title: `set ${FORCE}=false on ${node.name}: etcd would remove all other members`,
        on: onNode(node),
        effect: configures(node, "unchanged"),
        idempotent: true,
      },
    ),
  ]);
