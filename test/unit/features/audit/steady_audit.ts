import { assessVerdict } from "../../../../src/classify/assessment/assess.ts";
import { auditOf } from "../../../../src/features/audit/audit.ts";
import type { AuditInput } from "../../../../src/features/audit/situation.ts";
import type { Audit } from "../../../../src/model/problems/audit.ts";
import { situationOf } from "../../../../src/engine/decision/situation.ts";

/** The audit of a service for which no change is due. */
export function steadyAudit(situation: AuditInput): Audit {
  const { run, checked: { seen, memory } } = situation;
  return auditOf(situation, assessVerdict(situationOf(run, seen, memory), { kind: "steady" }));
}
