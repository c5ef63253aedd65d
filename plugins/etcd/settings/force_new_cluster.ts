/**
 * `force-new-cluster`: at its next start a member with data removes all other members, and serves alone. These stop, and lose
 * what was written without it. It is meant for one start after a lost quorum, and is easily left behind then (seen on 3.4.23).
 *
 * @module
 */
import {
  type Change,
  configures,
  given,
  type HostNode,
  node,
  type Observation,
  type Refusal,
  run,
  sh,
  step,
} from "quorate";
import type { EtcdOptions } from "../options.ts";
import { startOf } from "../versions/rules.ts";
import { configFileOf, type EtcdSettings, FORCE, FORCED, isOn, OVERRULED, UNREAD } from "./sources.ts";

/** What Quorate writes in the place of that variable. */
export const together = { [FORCE]: "false" } as const;

/** The environment file says it, the next start obeys that file, and Quorate may write there. */
export const isWritable = (told: EtcdSettings, { configureMembers }: EtcdOptions): boolean =>
  configureMembers && isOn(told[FORCE]) && configFileOf(told) === undefined &&
  (told[FORCED] ?? FORCE) === FORCE &&
  told[OVERRULED] === undefined && told[UNREAD] === undefined;

/** Where the next start hears it, as a person looks for it: `setting` in `file`. Undefined if it does not. */
export function aloneBy(
  told: EtcdSettings,
  { unit, envFile }: EtcdOptions,
): { readonly setting: string; readonly file: string } | undefined {
  const by = told[FORCED];
  if (by?.startsWith("/")) return { setting: "force-new-cluster", file: by };
  const inFile = configFileOf(told) === undefined && told[UNREAD] === undefined && isOn(told[FORCE]);
  if (inFile && (by ?? FORCE) === FORCE) return { setting: FORCE, file: envFile };
  return by === undefined ? undefined : { setting: by, file: `${unit} and the files that it reads` };
}

/** Nodes whose etcd a change starts, at once or when it has joined. */
const started = (change: Change): readonly HostNode[] =>
  change.case === "bootstrap" || change.case === "restart"
    ? change.nodes
    : [startOf(change)?.node ?? []].flat();

/** Refuses to start a member that would leave its cluster, where Quorate cannot prevent that. */
export function wouldLeave(options: EtcdOptions, change: Change, seen: Observation): Refusal | undefined {
  for (const { name } of started(change)) {
    // The only member removes nobody.
    if (seen.members.length > 0 && seen.members.every((m) => m.node === name)) continue;
    const told = seen.nodes[name]?.settings;
    const by = told === undefined || isWritable(told, options) ? undefined : aloneBy(told, options);
    if (by === undefined) continue;
    return {
      rule: "node",
      evidence:
        `at its next start etcd on ${name} would remove all other members and serve alone (${by.setting})`,
      unblock: `remove ${by.setting} from ${by.file} on ${name}; until then do not start etcd there`,
      reason: { kind: "unsupported", what: "forceNewCluster", node: name },
      preconditions: [{ kind: "hostSetting", node: name, setting: by.setting, value: null, file: by.file }],
    };
  }
  return undefined;
}

/** Before a stopped member is started. No steps if its environment file does not say it. */
export const clearForceNewCluster = (n: HostNode, seen: Observation, options: EtcdOptions) =>
  given(isWritable(seen.nodes[n.name]?.settings ?? {}, options) && n, (at) => [
    step(
      `together:${n.name}`,
      run(sh`etcd_set_keys ${options.unit} ${options.envFile} ${`${FORCE}=false`}`),
      {
        title: `set ${FORCE}=false on ${n.name}: etcd would remove all other members`,
        on: node(at),
        effect: configures(n, "unchanged"),
        idempotent: true,
      },
    ),
  ]);
