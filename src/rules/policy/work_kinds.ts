/**
 * The kinds of work of a change, as `policy.allow` and `--allow` name them.
 *
 * @module
 */
import { type WorkKind, workKinds } from "../../model/policy/allowed_work.ts";
import type { Change, Changes } from "../../model/runs/change.ts";
import { caseKey } from "../../model/runs/change_key.ts";
import { EXPIRY_TASK } from "../../model/policy/maintenance.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, neverStarted } from "../../model/facts/observation.ts";
import { mayHaveLeft } from "../../model/quorum/roster.ts";
import { isPlannedJoin } from "./cluster_size.ts";
import { isRejoining } from "../membership/rejoining.ts";
import type { RuleInput } from "../rule.ts";
import { undoesPlan } from "./undone_plan.ts";

type Situation = Pick<RuleInput, "target" | "seen" | "memory">;

/**
 * Alternative sets of kinds of work. A change is permitted if the policy allows every kind in one set. The first set is
 * the one to recommend.
 */
type Alternatives = readonly (readonly WorkKind[])[];
const ALWAYS_ALLOWED: Alternatives = [[]];

const anyOf = (...kinds: readonly WorkKind[]): Alternatives => kinds.map((kind) => [kind]);

export function kindsOf(situation: Situation, change: Change): Alternatives {
  const { target, seen, memory } = situation;
  if ((change.case === "add" || change.case === "remove") && undoesPlan(situation, change)) {
    return anyOf(change.case);
  }
  const isSpare = (node: HostNode | undefined): boolean =>
    target.spares?.some(({ name }) => name === node?.name) === true;
  switch (change.case) {
    case "bootstrap":
      return anyOf("bootstrap");
    case "restart":
    case "repairCrashed":
      return anyOf("restart");
    case "repairWiped":
    case "rebuild":
      return anyOf("rejoin");
    case "add": {
      // A rejoin removes the member first. If it is interrupted there, the next run sees only an add.
      const { name } = change.node;
      const facts = seen.nodes[name];
      const wasMember = memberOn(seen, name) !== undefined || facts?.fenced === "yes" ||
        typeof facts?.latch === "object" || caseKey("repairWiped", name) in memory.attempts;
      const isRejoin = isRejoining(situation, name) || (wasMember && !isPlannedJoin(situation, change.node));
      return [
        ...isSpare(change.node) ? anyOf("spare") : [],
        ...anyOf("add"),
        ...isRejoin ? anyOf("rejoin") : [],
      ];
    }
    case "remove":
      // Evicting a member that has no vote yet is part of its join.
      return change.member.role === "learner" || neverStarted(change.member)
        ? anyOf("remove", "add", "rejoin", "spare")
        : anyOf("remove");
    case "replace": {
      const endsStandIn = isSpare(change.oldNode) && mayHaveLeft(seen, change.node.name);
      return [...change.dead && (isSpare(change.node) || endsStandIn) ? anyOf("spare") : [], [
        "add",
        "remove",
      ]];
    }
    case "retire":
    case "prune":
      // A second cluster accepts writes that are lost later, so any entry in `policy.allow` permits fencing it.
      if (change.case === "retire" && change.impostor) return anyOf("rejoin", ...workKinds);
      // `retire` and `prune` both finish what a removal began.
      return anyOf("remove", "rejoin", "spare");
    case "repairConfig":
      // Any entry in `policy.allow` permits writing a latch: it restarts nothing, and a wiped member cannot be repaired
      // without it.
      return change.latchOnly ? anyOf("settings", ...workKinds) : anyOf("settings");
    case "upgrade":
    case "downgrade":
      return anyOf("upgrade");
    case "task":
      return kindsOfTask(change);
    case "recover":
    case "restore":
    case "quorumLost":
      return ALWAYS_ALLOWED;
  }
}

function kindsOfTask({ task, requested }: Changes["task"]): Alternatives {
  if (requested?.do === "provision") return anyOf("provision");
  if (requested?.do === "rename") return anyOf("add", "rejoin");
  if (requested?.do === "install") return anyOf("rejoin", "add", "spare");
  // Any entry in `policy.allow` that permits installing the start guard also permits removing it.
  if (requested?.do === "unguard") return anyOf("settings", ...workKinds);
  // Like a latch, the record of a plan restarts nothing.
  if (requested?.do === "approval") return anyOf("settings", ...workKinds);
  if (task === EXPIRY_TASK) return anyOf("restart", "reboot");
  // An operator's request approves everything, so only the stop before an unattended reboot gets here without approval.
  if (requested !== undefined) return anyOf("reboot");
  const kind = kindOfTask(task);
  return kind === undefined ? ALWAYS_ALLOWED : anyOf(kind);
}

/** The kind of a recurring task. Undefined for a backup, which needs no approval. */
export function kindOfTask(task: string): WorkKind | undefined {
  if (task === "backup") return undefined;
  if (task === "certificates") return "certificates";
  return task === "defrag" || task === "defrag-full" ? "defrag" : "tasks";
}
