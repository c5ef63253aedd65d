/**
 * S23: with `paused: true` or `maintain --pause`, Quorate checks a service but does not change it. `readOnly:` does the same for a set-up that Quorate cannot
 * change safely. `upgrade: { pause: before-last }` stops an upgrade before its last member, and `after-first`
 * after its first. Until then the upgrade can be given up
 * by putting the former binaries back.
 *
 * @module
 */
import { type AdviceStep, advise } from "../../model/advice/advise.ts";
import type { Change, VersionChange } from "../../model/runs/change.ts";
import { deferral } from "../../model/policy/deferral.ts";
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { CHANGING_MEMBERS, RECOVERING_BY_HAND } from "../../model/advice/manual_work.ts";
import { memberText, type Observation, type Target, voters } from "../../model/facts/observation.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { pauseCommand, pauseText, resumeCommand, type StatedPause } from "../../model/policy/pause.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/** The refusal while the service is paused. A read-only service counts as paused. */
export function paused(target: Target, seen?: Observation): Refusal | undefined {
  if (target.policy.readOnly !== undefined) return readOnly(target);
  if (!target.policy.paused) return undefined;
  const { service, policy: { pause } } = target;
  if (pause !== undefined && !pause.isAlsoConfigured) {
    if (seen?.state === "lost") return pausedOutage(service, pause);
    return overduePause(target) ?? {
      rule: "S23",
      evidence: `${service} differs from the config, but is paused ${pauseText(pause)}`,
      unblock: advise({ once: "nobody needs the pause", run: resumeCommand(service) }),
      firstStep: advise({ wait: "until nobody needs the pause" }),
      reason: { kind: "paused" },
      remedies: [quorate("maintain", service, "--resume")],
      actionable: false,
    };
  }
  return {
    rule: "S23",
    evidence: `${target.service} differs from the config, but is paused (policy.paused: true)`,
    unblock: advise({ to: "allow changes again", set: "paused: false" }),
    reason: { kind: "paused" },
    remedies: [{ do: "set", key: "policy.paused", value: false }],
  };
}

/** Waiting is no advice while clients get no service. But the operator of the pause may have stopped the members. */
const pausedOutage = (service: string, pause: StatedPause): Refusal => ({
  rule: "S23",
  evidence: `the quorum is lost, and Quorate starts no member, because ${service} is paused ${
    pauseText(pause)
  }`,
  unblock: advise({ if: "nobody needs the pause", run: resumeCommand(service) }),
  firstStep: advise({ check: "that nobody needs the pause, as for a restore" }),
  reason: { kind: "paused", ...pause.isOverdue && { overdue: true } },
  remedies: [quorate("maintain", service, "--resume")],
});

/** The problem of a stated pause that has outlasted its time, or whose time is unknown. Only an operator ends it. */
export function overduePause({ service, policy: { pause } }: Target): Refusal | undefined {
  if (pause === undefined || (!pause.isOverdue && pause.damagedOn.length === 0)) return undefined;
  return {
    rule: "S23",
    evidence: `${service} is paused ${pauseText(pause)}`,
    unblock: advise(
      { if: "nobody needs the pause", run: resumeCommand(service) },
      "otherwise",
      { run: pauseCommand(service) },
    ),
    firstStep: advise({ check: "that nobody needs the pause, which another `--pause` would extend" }),
    reason: { kind: "paused", overdue: true },
    remedies: [quorate("maintain", service, "--resume")],
  };
}

/** The refusal for a read-only service. Unlike a pause, it also applies to an operator's requests and to a recovery. */
export function readOnly({ service, policy }: Target, change?: RefusedChange): Refusal | undefined {
  if (policy.readOnly === undefined) return undefined;
  const firstStep = manualWorkFor(change);
  return {
    rule: "S23",
    evidence:
      `Quorate does not change ${service}, because the service is set to read-only: ${policy.readOnly}`,
    unblock: advise(
      firstStep,
      { to: "let Quorate make changes", fix: "the cause that policy.readOnly gives" },
      "andThen",
      { removeKey: "that setting" },
    ),
    firstStep,
    reason: { kind: "readOnly" },
  };
}

/** A recovery is refused before its disk is chosen. */
type RefusedChange = Change | { readonly case: "recover" };

function manualWorkFor(change: RefusedChange | undefined): AdviceText {
  if (change?.case === "recover" || change?.case === "restore") return RECOVERING_BY_HAND;
  return change?.case === "repairCrashed" && !change.stalled
    ? advise({
      start: `the service on ${change.node.name} by hand, with the data that it last used in this cluster`,
    })
    : advise({ note: "the change has to be made by hand" }, CHANGING_MEMBERS);
}

/** Why the last member is not upgraded yet, or undefined. */
export function pausedBefore(
  { policy, version = "" }: Pick<Target, "policy" | "version">,
  { node, from, to, last, noWayBack }: VersionChange,
): Refusal | undefined {
  if (last !== true || policy.upgrade?.pause !== "before-last") return undefined;
  // With `noWayBack`, an earlier upgrade has already passed the point of no return.
  return {
    rule: "S23",
    evidence: `${node.name} is the last member that runs ${from}. ` +
      (noWayBack
        ? `Once it is upgraded to ${to}, no new member can join with version ${from} (policy.upgrade.pause)`
        : `Its upgrade to ${to} is the point of no return: afterwards, Quorate cannot put version ${from} back ` +
          "(policy.upgrade.pause)"),
    unblock: advise(
      {
        if: `${to} works well on the other members`,
        do: advise(pinVersionAdvice(to, version), "and", { unset: ["`pause:`", "policy.upgrade"] }),
      },
      { note: `the next run upgrades ${node.name}` },
      !noWayBack &&
        {
          to: "abandon the upgrade",
          set: `\`version:\` to ${from}, and \`downgrade: true\` under policy.upgrade`,
        },
    ),
    reason: { kind: "upgradePaused", node: node.name, version: to },
  };
}

/** Makes an upgrade wait once one member, the canary, has the new version. `pending`: the members that still need it. */
export function pausedAfterFirst(
  { policy, version = "" }: Pick<Target, "policy" | "version">,
  seen: Observation,
  pending: readonly VersionChange[],
): Refusal | undefined {
  const [next] = pending;
  const canaries = voters(seen).filter(({ id }) => pending.every(({ member }) => member.id !== id));
  if (policy.upgrade?.pause !== "after-first" || next === undefined || canaries.length === 0) {
    return undefined;
  }
  const names = canaries.map(memberText).join(", ");
  return deferral(
    {
      work: `the upgrade of ${pending.map(({ node }) => node.name).sort().join(", ")} to ${next.to}`,
      by: "canary",
    },
    `while ${names} tests it, until you remove policy.upgrade.pause`,
    advise({
      if: `${next.to} works well on ${names}`,
      do: advise(pinVersionAdvice(next.to, version), "and", { unset: ["`pause:`", "policy.upgrade"] }),
    }),
  );
}

/**
 * The advice to set `version:` to an intermediate version. Once `pause:` is removed, a run would otherwise continue to
 * the config's version, through further irreversible upgrades.
 */
function pinVersionAdvice(to: string, version: string): AdviceStep | false {
  const minorVersion = to.split(".").slice(0, 2).join(".");
  return !`${version}.`.startsWith(`${minorVersion}.`) && { set: `\`version:\` to "${minorVersion}"` };
}
