/**
 * Whether a spare would replace the next dead member.
 *
 * @module
 */
import type { Input } from "../../classify/input.ts";
import { cannotJoin } from "../../classify/membership/join_objection.ts";
import { provisionReason } from "../../classify/membership/provision.ts";
import { advise } from "../../model/advice/advise.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn } from "../../model/facts/observation.ts";
import { hasUntrustedHostKey } from "../../model/problems/problem.ts";
import { failuresIn, problemsIn, type ReadinessProblem } from "../../model/problems/readiness.ts";
import { preconditionsOf } from "../../model/problems/refusal.ts";
import { failedLoginOf } from "../../model/advice/usual_advice.ts";
import { substitutionsIn } from "../../classify/spares/substitution.ts";
import {
  broken,
  notConfigured,
  type ProtectionProblem,
  type ProtectionState,
  type SpareUse,
  unknown,
  working,
} from "../../model/problems/protection.ts";
import { isOfSpare, problemsOf, resultsIn, UNTESTED } from "./protection.ts";
import type { ProtectedRun, Sources } from "../protection_sources.ts";
import { imagine } from "../../classify/imagine.ts";

export function sparesState(run: ProtectedRun, sources: Sources): ProtectionState {
  const { seen } = sources;
  const { spares = [], service } = run.target;
  if (spares.length === 0) return notConfigured("the service has no `spares:`");
  if (seen.state !== "held" || seen.conflicts.length > 0) return unknown("the member list cannot be read");
  const joining = spares.find(({ name }) => (memberOn(seen, name)?.role ?? "voter") !== "voter");
  if (joining !== undefined) return unknown(`${joining.name} is joining`);

  const input = imagine({ target: run.target, judge: run.service, seen, wallMs: run.outside.clock.wall() });
  const readiness = resultsIn(sources);
  const substitutions = substitutionsIn(run.target, seen);
  const free = spares.filter(({ name }) => memberOn(seen, name) === undefined);
  const failedChecks = failuresIn(readiness).filter((problem) => isOfSpare(seen, problem));
  const faults = free.filter((node) => !isBusy(input, node)).flatMap((node) =>
    faultsOf(input, node, failedChecks)
  );
  const returned = substitutions.map(({ member }) => member).filter((node) => !cannotJoin(input, node));
  const usable = [...free.filter(({ name }) => faults.every(({ subject }) => subject !== name)), ...returned];
  const use: SpareUse = {
    ready: usable.filter((node) => !isBusy(input, node)).map(({ name }) => name),
    inUse: substitutions.map(({ spare, member }) => ({
      spare: spare.name,
      member: member.name,
      isDown: seen.nodes[member.name]?.reached !== true,
    })),
  };
  const mayReturn = usable.length > 0 || substitutions.some(({ member }) => isBusy(input, member));
  const state = (): ProtectionState => {
    if (substitutions.length > 0 && !mayReturn) {
      return broken("no spare is left", [usedUp(service, use), ...faults]);
    }
    if (faults.length > 0) {
      const names = [...new Set(faults.map(({ subject }) => subject))];
      const which = names.length === 1 ? `the spare ${names[0]} is` : `the spares ${names.join(", ")} are`;
      return broken(`${which} not ready`, faults);
    }
    if (use.ready.length === 0) return unknown("no spare is free at this moment");
    const ready = use.ready.join(", ");
    const unprovisioned = usable.filter((node) => provisionReason(input, node)).map(({ name }) => name).join(
      ", ",
    );
    if (readiness === undefined) return unknown(`${ready} free; ${UNTESTED}`);
    return problemsIn(readiness).some((problem) => isOfSpare(seen, problem) && problem.result === "unknown")
      ? unknown(`${ready} free; a test gave no answer`)
      : working(
        `${ready} ready${
          unprovisioned === "" ? "" : `; the provision command prepares ${unprovisioned} when needed`
        }`,
      );
  };
  return { ...state(), spares: use };
}

/** Whether the node is in maintenance, or a run is about to prepare it or is testing it. */
function isBusy(input: Input, node: HostNode): boolean {
  const { seen } = input;
  const facts = seen.nodes[node.name];
  const reason = cannotJoin(input, node)?.reason;
  const awaitsRetire = reason?.kind === "holdsData" && reason.member !== undefined &&
    reason.cluster === seen.clusterId;
  return facts?.hold !== undefined || awaitsRetire || (reason !== undefined && facts?.lock === "held");
}

/** The readiness checks that a spare has failed, or else what the rules say against its join. */
function faultsOf(
  input: Input,
  node: HostNode,
  failedChecks: readonly ReadinessProblem[],
): readonly ProtectionProblem[] {
  const { name } = node;
  const obstacle = cannotJoin(input, node);
  const isReached = input.seen.nodes[name]?.reached === true;
  const failures = isReached ? problemsOf(name, failedChecks.filter((problem) => problem.node === name)) : [];
  if (failures.length > 0 || obstacle === undefined) return failures;
  const { remedies: _, ...refusal } = obstacle;
  return [{
    ...refusal,
    subject: name,
    nodes: [name],
    preconditions: [preconditionsOf(obstacle)[0] ?? { kind: "freeNode" }],
    evidence: `the spare ${name} could not replace a member: ${obstacle.evidence}`,
    unblock: isReached || failedLoginOf(input.seen.nodes[name]) !== undefined
      ? obstacle.unblock
      : advise({ bringBack: name }, "or", { add: ["another host", "`spares:`"], with: "`quorate edit`" }),
    ...!hasUntrustedHostKey(obstacle) && { mayPass: true },
  }];
}

function usedUp(service: string, { inUse }: SpareUse): ProtectionProblem {
  const members = inUse.map(({ member }) => member);
  return {
    subject: "used up",
    preconditions: [{ kind: "freeNode" }],
    nodes: members,
    rule: "node",
    evidence: inUse.map(({ spare, member, isDown }) =>
      `the spare ${spare} stands in for ${member}, which ${isDown ? "is down" : "cannot join"}`
    ).join("; "),
    unblock: advise(
      { repair: members.join(" or ") },
      "or",
      { add: ["a host", "`spares:`"], with: "`quorate edit`" },
      ".",
      { note: `a host that returns serves as a spare; \`quorate failback ${service}\` switches back` },
    ),
    mayPass: true,
  };
}
