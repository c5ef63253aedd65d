/**
 * The rows for events that restart the hosts: a loss of power, and patch day.
 *
 * @module
 */
import { followProcedure } from "../../model/advice/procedures.ts";
import type { Problem } from "../../model/problems/problem.ts";
import { assessAdvice, assessChange } from "../../classify/assessment/assess.ts";
import { nodeObjection } from "../../classify/objections.ts";
import type { AuditFinding } from "../../model/problems/audit.ts";
import { startFaults, withoutMargin } from "./member_failures.ts";
import type { HostTests } from "./host_tests.ts";
import { type Audited, type AuditInput, cannotAct, forVoters, unanswered, unlessGap } from "./situation.ts";
import { imagine } from "../../classify/imagine.ts";

/** Why the member would not come back after a boot. */
const bootFaults = (
  voter: Audited,
  tests: HostTests,
): readonly AuditFinding[] => [
  ...enablementFaults(voter, tests),
  ...startFaults(voter),
  ...mountFaults(tests),
];

function enablementFaults(voter: Audited, tests: HostTests): readonly AuditFinding[] {
  if (tests.startsAtBoot === "yes") return [];
  if (tests.startsAtBoot === "unknown") {
    return [{ outcome: "unknown", evidence: "the member may not start at boot" }];
  }
  return [{
    outcome: "dangerous",
    trap: "notAtBoot",
    evidence: "the member does not start at boot",
    unblock: howToEnable(voter, tests),
  }];
}

function howToEnable({ facts }: Audited, { unit, isOutsideUnit }: HostTests): string {
  if (isOutsideUnit) return "run it in an enabled systemd unit";
  if (facts.unit.enabled !== "enabled") return `systemctl enable ${unit}`;
  return facts.unit.disabled?.now ?? `enable ${unit}, and the target that wants it`;
}

function mountFaults({ mounts }: HostTests): readonly AuditFinding[] {
  if (mounts === undefined) {
    return [{
      outcome: "unknown",
      evidence: "the mount of the data could not be read",
      unblock: "install findmnt",
    }];
  }
  return mounts.map(({ kind, point }): AuditFinding => {
    if (kind === "memory") {
      const evidence = `the data is lost, because ${point} is in memory`;
      const unblock = followProcedure("move-data", "to put it on a disk");
      return { outcome: "dangerous", trap: "volatileData", evidence, unblock };
    }
    const evidence = `${point} may not be mounted at boot`;
    return { outcome: "unknown", evidence, unblock: `add ${point} to /etc/fstab` };
  });
}

function withRestart({ run, checked: { seen, memory, wallMs } }: AuditInput, change: string): string {
  const advice = {
    evidence: "",
    unblock: `${change}, which needs a restart`,
    effect: { does: "restarts" },
  } as const;
  return assessAdvice(imagine({ target: run.target, judge: run.service, seen, memory, wallMs }), advice)
    .unblock;
}

export const powerLoss = (situation: AuditInput): readonly AuditFinding[] =>
  forVoters(situation, (voter): readonly AuditFinding[] => {
    const { tests, outlook: { unflushed } } = voter;
    if (tests === undefined) return [unanswered(voter)];
    const faults: readonly AuditFinding[] = [
      ...unflushed === undefined ? [] : [
        {
          outcome: "dangerous",
          trap: "noFlush",
          evidence: `acknowledged writes are lost (${unflushed})`,
          unblock: withRestart(situation, `remove ${unflushed}`),
        } as const,
      ],
      ...voter.facts.notices.filter(({ code }) => code === "coldStart")
        .map(({ text }) => ({ outcome: "dangerous", trap: "cannotStart", evidence: text } as const)),
      ...bootFaults(voter, tests),
    ];
    return faults.length > 0 ? faults : [{ outcome: "handled", evidence: "the members start at boot" }];
  });

const REBOOT = "policy.reboot: { window: 02:00-05:00 }";

export const patchDay = (situation: AuditInput): readonly AuditFinding[] =>
  forVoters(situation, (voter): readonly AuditFinding[] => {
    const { tests } = voter;
    const { seen } = situation.checked;
    if (tests === undefined) return [unanswered(voter)];
    const faults = [
      ...seen.quorum.margin < 1 ? [withoutMargin(seen)] : [],
      ...tests.stops.map(automaticStopFinding),
      ...bootFaults(voter, tests),
    ];
    const otherwise = "nothing reboots the hosts in turn";
    const serviceWithoutReboots = situation.management?.withoutReboots;
    const storage = tests.unprotected && {
      evidence: `the host has ${tests.unprotected.name}`,
      unblock: `${tests.unprotected.check}, then run \`quorate reboot NODE\`, for one host at a time`,
    };
    // Quorate alerts about a pending reboot only if `policy.reboot` covers the host.
    if (situation.run.target.policy.reboot === undefined || serviceWithoutReboots !== undefined) {
      const unblock = situation.run.target.policy.reboot === undefined
        ? REBOOT
        : `${REBOOT} for ${serviceWithoutReboots} too`;
      const evidence = storage === undefined ? otherwise : `${otherwise}; ${storage.evidence}`;
      return [...faults, { outcome: "unprotected", evidence, unblock: storage?.unblock ?? unblock }];
    }
    const gap = cannotAct(situation, "reboot") ?? situation.management?.broken.reboots ?? storage ??
      cannotStop(situation, voter);
    return [...faults, ...unlessGap(situation, gap, "Quorate reboots the hosts in turn", otherwise)];
  });

/** What the rules say against taking this member out of service. */
function cannotStop(
  { run, checked: { seen, wallMs } }: AuditInput,
  voter: Audited,
): Problem | undefined {
  const { member, node, facts } = voter;
  const stop = { case: "task", task: "reboot", member, node, why: "", disturbs: true } as const;
  const input = imagine({ target: run.target, judge: run.service, seen, wallMs });
  return nodeObjection(node, facts) ?? assessChange(input, stop)[0];
}

function automaticStopFinding({ code, detail: evidence, unblock }: HostTests["stops"][number]): AuditFinding {
  if (code === "rebootPending") return { evidence, unblock };
  if (code === "rebootUnknown") {
    return { outcome: "unknown", evidence: "Quorate cannot tell when a reboot is needed", unblock };
  }
  return { outcome: "dangerous", trap: "uncoordinatedStops", evidence, unblock };
}
