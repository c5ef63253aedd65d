/**
 * Notes from the first check of an adopted cluster.
 *
 * @module
 */
import type { Notice } from "../../model/facts/node.ts";
import type { ServicePlan } from "../../model/runs/plan.ts";
import type { Problem } from "../../model/problems/problem.ts";
import type { Readiness } from "../../model/problems/readiness.ts";
import { forCluster } from "../../playbook/checks/discovery.ts";
import type { SetupProblem } from "../../playbook/contract/adopt.ts";
import { disabledUnits } from "../../classify/assessment/warnings.ts";
import { readinessProblems } from "../readiness/problems.ts";

/** What an operator should know before the first apply. `readiness` is undefined while a member is unhealthy. */
export const checkNotes = (plan: ServicePlan, readiness: Readiness | undefined): readonly SetupProblem[] =>
  forCluster([
    ...advice(plan),
    ...disabledNotes(plan),
    ...settingNotes(plan),
    ...readiness === undefined ? missingPrograms(plan) : readinessNotes(readiness),
  ]);

/** The members whose identity is unproven. */
export const identityNotes = ({ seen }: ServicePlan): readonly SetupProblem[] =>
  (seen.notices ?? []).filter(({ code }) => code === "identity").map(({ text }) => ({
    kind: "note",
    evidence: text,
    unblock:
      "before the first apply, check with the service's own client that each member has this cluster's data",
  }));

/** Version advisories, and what would prevent a quorum after a stop of all members. Their text includes the fix. */
function advice({ seen }: ServicePlan): readonly SetupProblem[] {
  const notices = Object.values(seen.nodes).flatMap((n) => n.notices);
  const texts = (code: Notice["code"]) => notices.filter((n) => n.code === code).map(({ text }) => text);
  return [...texts("version"), ...new Set(texts("coldStart"))].map((evidence) => ({
    kind: "note",
    evidence,
    unblock: "",
  }));
}

/** The settings that Quorate does not know, and those that differ although they must be equal. */
const settingNotes = ({ assessment }: ServicePlan): readonly SetupProblem[] =>
  (assessment?.warnings ?? []).filter(({ code }) => code === "setting")
    .flatMap(({ nodes, ...warning }) =>
      nodes.length === 0 ? [asNote(warning)] : nodes.map((host) => ({ ...asNote(warning), host }))
    );

const readinessNotes = (readiness: Readiness | undefined): readonly SetupProblem[] =>
  readinessProblems(readiness).map(asNote);

/** Converts a problem to a note, which does not keep the config from being written. */
export const asNote = ({ evidence, unblock = "see `quorate status`", effect }: Problem): SetupProblem => ({
  kind: "note",
  evidence,
  unblock,
  ...effect && { effect },
});

/**
 * Notes about nodes that lack a program, on which a repair would be refused. They are available even while a member is
 * unhealthy.
 */
const missingPrograms = ({ seen }: ServicePlan): readonly SetupProblem[] =>
  Object.values(seen.nodes).filter((n) => n.missing.length > 0).map(({ node, missing }) => ({
    kind: "note",
    host: node,
    evidence: `the host lacks programs that Quorate needs to repair its member: ${missing.join(", ")}`,
    unblock: "install them there",
  }));

const disabledNotes = ({ seen }: ServicePlan): readonly SetupProblem[] =>
  disabledUnits(seen).flatMap(({ nodes, evidence, unblock = "enable the unit" }) =>
    nodes.map((host) => ({ kind: "note", host, evidence, unblock }))
  );
