/**
 * The shape of `audit -o json`, in which the advice of a finding is called `fix`.
 *
 * The outcomes are `handled` (printed as "automatic"), `alertOnly`, `unprotected`, `dangerous`, `unknown` and
 * `notApplicable`. An `outage` has its `problems`, `diagnoses` and `copies`.
 *
 * @module
 */
import type { Audit, AuditFinding } from "../../model/problems/audit.ts";

const findingJson = ({ outcome, trap, evidence, unblock, nodes }: AuditFinding): object => ({
  ...outcome && { outcome },
  ...trap && { trap },
  evidence,
  ...unblock !== undefined && { fix: unblock },
  ...nodes && { nodes },
});

export const auditJson = (audit: Audit): object => ({
  ...audit,
  ...audit.otherOwner && { otherOwner: audit.otherOwner.map(findingJson) },
  rows: audit.rows.map((row) => ({ ...row, findings: row.findings.map(findingJson) })),
});
