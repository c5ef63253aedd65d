/**
 * Reports a copy that waits for its confirmation, and an original that serves beside the copy that has taken its place
 * (S33).
 *
 * @module
 */
import { pauseCommand } from "../../model/policy/pause.ts";
import { advise } from "../../model/advice/advise.ts";
import { decide } from "../../model/advice/decision.ts";
import { type Observation, voters } from "../../model/facts/observation.ts";
import { type OldHost, oldHostText } from "../../model/history/old_cluster.ts";
import { broken, type ProtectionState, spanText, unknown } from "../../model/problems/protection.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { type Original, originalOf } from "./original.ts";
import { checkOriginal, type NewestBackup, newestBackupOfOriginal } from "./original_check.ts";
import { hasFileOf } from "./owner.ts";

const STALE_COPY = "staleCopy";

/** What an operator has to decide about the copy `name`, which is on the nodes of `seen`. Undefined if nothing. */
export async function copyState(
  run: Composition,
  origin: RunIngredients,
  seen: Observation,
  name: string,
): Promise<ProtectionState | undefined> {
  const original = await originalOf(origin, seen, name);
  const isConfirmed = name === run.target.policy.confirmedCopy;
  // In a failover, the original's config file lists hosts that may have a rehearsal. Its old data must not pass for the
  // original's, whether it serves or the advice for a lost quorum would start it.
  // The same holds for a new config file, with which the stopped copy has never served.
  const isNewFile = seen.state === "lost" && !hasFileOf(origin.state, origin.chosen);
  const mayBeFailover = !isConfirmed && original.state !== undefined &&
    (isNewFile || hasFileOf(original.state, origin.chosen));
  if (seen.state !== "held" && !(seen.state === "lost" && mayBeFailover)) return undefined;
  if (isConfirmed) {
    if (!original.isAbandoned) return undefined;
    return returnedOriginal(await checkOriginal(run, origin, original.state));
  }
  const held = heldEffects(origin, original);
  if (held === undefined && !mayBeFailover) return undefined;
  const [hosts, backups] = await Promise.all([
    checkOriginal(run, origin, original.state),
    newestBackupOfOriginal(run.backups, origin, original.state, seen),
  ]);
  const facts = { name, held: held ?? "this cluster is a copy", dataMs: original.dataMs, hosts, backups };
  const state = unconfirmedCopy(run, seen, facts);
  const isHeldBack = seen.state === "held" && held !== undefined;
  return isHeldBack || state.problems?.[0]?.subject === STALE_COPY ? state : undefined;
}

/** What waits for the confirmation, as a sentence. Undefined if nothing does. */
function heldEffects(
  { chosen: { config, service } }: RunIngredients,
  original: Original,
): string | undefined {
  const { backup } = service.policy;
  const effects = [
    service.publish && "`publish:`",
    (service.playbook ?? service.own) && "the hooks of its playbook",
    backup !== false && backup.dir !== undefined && "`backup.dir`",
    backup !== false && backup.copyTo && "`backup.copyTo`",
    config.metrics && "`metrics:`",
    config.alerts?.heartbeat && "`alerts.heartbeat`",
    config.lock && "`lock:`",
  ].filter((effect) => typeof effect === "string");
  if (effects.length > 0) {
    return "this cluster is a copy, and its config may still have the original's targets. " +
      `So Quorate does not use ${effects.join(", ")}`;
  }
  return original.isAbandoned ? "this cluster is a copy, so the original's incidents stay open" : undefined;
}

interface CopyFacts {
  readonly name: string;
  readonly held: string;
  readonly dataMs: number | undefined;
  /** The hosts of the original, and its backups. */
  readonly hosts: readonly OldHost[];
  readonly backups: NewestBackup;
}

function unconfirmedCopy(
  { target, outside }: Composition,
  seen: Observation,
  facts: CopyFacts,
): ProtectionState {
  const { name, held, dataMs, hosts, backups: { newest } } = facts;
  const ageOf = (ms: number): string => `${spanText(outside.clock.wall() - ms)} old`;
  const evidence = [
    held,
    dataMs === undefined
      ? "The age of the copy's data is unknown"
      : `The copy has the data of a snapshot that is ${ageOf(dataMs)}`,
    answerText(hosts),
    backupText(facts, ageOf),
  ].join(". ");
  const confirm = advise(
    { check: "that the config is meant for this cluster" },
    "then",
    { add: [`\`confirmedCopy: ${name}\``, `the service ${target.service} in the config`] },
  );
  const problem = { rule: "S33", evidence } as const;
  const mayBeStale = newest !== undefined && newest.takenMs > (dataMs ?? -Infinity);
  if (!mayBeStale || hosts.some(({ state }) => state !== "silent")) {
    return broken("this copy of a cluster is not confirmed", [{
      ...problem,
      subject: "copy",
      unblock: confirm,
      preconditions: [{ kind: "configured", key: "confirmedCopy" }],
    }]);
  }

  // With --gone, `restore` chooses the original's newest backup itself, and checks it for a rollback.
  const source = hosts.length === 0
    ? `--snapshot ${newest.name}`
    : hosts.map(({ addresses }) => `--gone ${addresses[0]}`).join(" ");
  const nodes = seen.state === "held"
    ? voters(seen).flatMap(({ node }) => node ?? [])
    : Object.values(seen.nodes).flatMap(({ node, process }) => process === "no" ? [] : node);
  const [first] = nodes;
  const stop = first !== undefined &&
    advise({ run: pauseCommand(seen.service, "restore") }, ",", {
      stop: "the service",
      on: nodes.join(", "),
    });
  return broken("this copy is not confirmed, and may lack writes that a backup of its original has", [{
    ...problem,
    // A subject of its own sends an alert, even if the copy was reported while its original served.
    subject: STALE_COPY,
    ...decide(
      advise({ decide: "which data to keep" }),
      "with that backup, the writes to this copy; otherwise the later writes in that backup",
      [
        "the original's hosts are gone for good, and you want its backup",
        advise(stop, "and", { run: `quorate restore ${target.service} --foreign ${source}` }),
      ],
      ["you want this copy's data", confirm],
    ),
    preconditions: [
      first === undefined
        ? { kind: "configured", key: "confirmedCopy" }
        : { kind: "serviceStopped", node: first },
    ],
  }]);
}

const hostsIn = (hosts: readonly OldHost[], state: OldHost["state"]): string =>
  hosts.filter((host) => host.state === state).map(oldHostText).join(", ");

function answerText(hosts: readonly OldHost[]): string {
  if (hosts.length === 0) return "Quorate cannot check whether the original answers";
  if (hostsIn(hosts, "serves") !== "") return `The original serves on ${hostsIn(hosts, "serves")}`;
  if (hostsIn(hosts, "answers") !== "") return `The original answers on ${hostsIn(hosts, "answers")}`;
  return `The original does not answer on ${hostsIn(hosts, "silent")}`;
}

function backupText(
  { dataMs, backups: { newest, unlisted } }: CopyFacts,
  ageOf: (ms: number) => string,
): string {
  if (newest !== undefined && dataMs === undefined) {
    return `Its newest backup is ${ageOf(newest.takenMs)}: ${newest.name}`;
  }
  if (newest !== undefined && newest.takenMs > (dataMs ?? 0)) {
    return `It has a later backup, which is ${ageOf(newest.takenMs)}: ${newest.name}`;
  }
  if (unlisted.length > 0) {
    return `It may have a later backup in ${unlisted.join(", ")}, which cannot be listed`;
  }
  return "Quorate has found no later backup of it";
}

/** The state of a failover that was made as a copy. `hosts` are those of its original. */
function returnedOriginal(hosts: readonly OldHost[]): ProtectionState | undefined {
  const [first] = hosts.filter(({ state }) => state === "serves");
  if (first === undefined) {
    const answering = hostsIn(hosts, "answers");
    return answering === "" ? undefined : unknown(`the original runs on ${answering}, and may serve`);
  }
  return broken("the original of this copy serves again", [{
    rule: "S33",
    subject: "original",
    evidence:
      `this cluster is a copy that has taken its original's place, and the original serves again on ` +
      `${hostsIn(hosts, "serves")}. Both accept writes, and neither gets those of the other`,
    ...decide(
      advise("first", { findOut: "which side the clients use" }),
      "the writes of the side that you stop",
      [
        "they use this cluster",
        advise({ stopAndDisable: "the service", on: hosts.map(oldHostText).join(", ") }),
      ],
      [
        "they use the original",
        advise({ restore: "its hosts", in: "the config" }, "and", { stop: "the service", on: "this copy" }),
      ],
      [
        "they use both",
        advise(
          "first",
          { give: ["them all", "the addresses of one side"] },
          { note: "the other side's writes have to be repeated there" },
        ),
      ],
    ),
    preconditions: [{ kind: "serviceStopped", node: first.addresses[0] ?? first.name }],
  }]);
}
