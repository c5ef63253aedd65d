/**
 * The environment file or the config file names another place for a member's data than the running process has. After a restart the member would be
 * without its data: at best it does not start, and with a list of all members it votes without knowing its earlier votes.
 *
 * @module
 */
import { advise, type Change, type Observation, type Refusal } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { startOf } from "../versions/rules.ts";
import { configFileOf, type EtcdSettings, MOVES } from "./sources.ts";

/** What an operator has to correct; undefined if the next start finds the data. */
export function movedDataEvidence(settings: EtcdSettings, { envFile }: EtcdOptions): string | undefined {
  const line = settings[MOVES];
  const file = configFileOf(settings) ?? envFile;
  return line && `${file} has ${line}, but the data of the running member is not at that path`;
}

/**
 * Refuses to restart a member that would not find its data. A stopped member is judged by its disk instead
 * (S3).
 */
export function wouldMove(options: EtcdOptions, change: Change, seen: Observation): Refusal | undefined {
  const start = startOf(change);
  if (start?.how !== "restart") return undefined;
  const { name } = start.node;
  const evidence = movedDataEvidence(seen.nodes[name]?.settings ?? {}, options);
  return evidence === undefined ? undefined : {
    rule: "node",
    evidence: `after a restart, etcd on ${name} would not find its data: ${evidence}`,
    unblock: advise({ restore: "the former value of that line", on: name }),
    reason: { kind: "unsupported", what: "dataMoves", node: name },
    preconditions: [{ kind: "hostSetting", node: name, setting: "data-dir" }],
  };
}
