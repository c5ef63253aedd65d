/**
 * S23: `policy.allow` lists the kinds of work that Quorate may do without an operator. This rule comes after all others, so it only
 * holds back changes that Quorate would really have made. Its refusal is the record of that.
 *
 * @module
 */
import { advise } from "../model/advise.ts";
import { allows, type WorkKind, workKinds } from "../model/allowed_work.ts";
import { type Change, type Changes, changeTitle, namedChange } from "../model/change.ts";
import { caseKey } from "../model/change_key.ts";
import { EXPIRY_TASK } from "../model/maintenance.ts";
import type { HostNode } from "../model/node.ts";
import { memberOn, neverStarted, type Target } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { quorate } from "../model/remedy.ts";
import type { RuleInput } from "./rule.ts";

type Situation = Pick<RuleInput, "target" | "seen" | "memory" | "path">;

/**
 * Alternative sets of kinds of work. A change is permitted if the policy allows every kind in one set. The first set is
 * the one to recommend.
 */
type Alternatives = readonly (readonly WorkKind[])[];
const ALWAYS_ALLOWED: Alternatives = [[]];

const anyOf = (...kinds: readonly WorkKind[]): Alternatives => kinds.map((kind) => [kind]);

/** Why `policy.allow` holds this change back, or undefined. */
export function notAllowed(situation: Situation, change: Change): Refusal | undefined {
  const { target } = situation;
  if (target.policy.allow === undefined) return undefined;
  const alternatives = kindsOf(situation, change);
  if (alternatives.some((kinds) => kinds.every((kind) => allows(target.policy, kind)))) return undefined;
  const kinds = alternatives[0] ?? [];
  if (situation.path === "certificates") return withheld(target, kinds, "issue certificates");
  const title = changeTitle(namedChange(change));
  if (change.case !== "task") return withheld(target, kinds, title);
  if (kinds.includes("reboot")) {
    return withheld(target, kinds, `reboot ${change.node.name}`, ["reboot", change.node.name]);
  }
  return withheld(target, kinds, `run the task ${title}`);
}

/**
 * The refusal of work that needs these kinds in `policy.allow`. `args` is the command that approves the work, if that
 * is not `apply`.
 */
function withheld(
  { service, policy }: Target,
  kinds: readonly WorkKind[],
  work: string,
  args?: readonly string[],
): Refusal {
  const missing = kinds.filter((kind) => !allows(policy, kind));
  const approval = args ?? ["apply", service, "--allow", missing.join()];
  return {
    rule: "S23",
    evidence: `Quorate would ${work}, but policy.allow does not list ${missing.join(" and ")}`,
    unblock: advise(
      { to: "approve it once", run: approval },
      { to: "permit such work from now on", add: [missing.join(" and "), "policy.allow"] },
    ),
    reason: { kind: "notAllowed", work, kinds: missing },
    remedies: [
      quorate(...approval),
      { do: "set", key: "policy.allow", value: [...policy.allow ?? [], ...missing] },
    ],
  };
}

function kindsOf({ target, seen, memory }: Situation, change: Change): Alternatives {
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
      const isRejoin = memberOn(seen, name) !== undefined || facts?.fenced === "yes" ||
        typeof facts?.latch === "object" || caseKey("repairWiped", name) in memory.attempts;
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
    case "replace":
      return [
        ...change.dead && (isSpare(change.node) || isSpare(change.oldNode)) ? anyOf("spare") : [],
        ["add", "remove"],
      ];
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
  // Any entry in `policy.allow` that permits installing the start guard also permits removing it.
  if (requested?.do === "unguard") return anyOf("settings", ...workKinds);
  if (task === EXPIRY_TASK) return anyOf("restart", "reboot");
  // An operator's request approves everything, so only the stop before an unattended reboot gets here without approval.
  if (requested !== undefined) return anyOf("reboot");
  if (task === "backup") return ALWAYS_ALLOWED;
  if (task === "certificates") return anyOf("certificates");
  return anyOf(task === "defrag" || task === "defrag-full" ? "defrag" : "tasks");
}
