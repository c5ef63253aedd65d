/**
 * The rows for limits that a running service reaches: the size of its database, and the lifetime of its certificates.
 *
 * @module
 */
import type { AuditFinding } from "../../model/problems/audit.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { bytes } from "../../report/format.ts";
import { expiriesIn, expiring } from "../../model/facts/certificate_expiry.ts";
import { sharedCertificates } from "../../model/facts/owner.ts";
import { lacks, planAfter } from "./prediction.ts";
import { type AuditInput, cannotAct, forVoters, needsOperator, unlessGap, votersOf } from "./situation.ts";

export function databaseFull(situation: AuditInput): readonly AuditFinding[] {
  const { seen } = situation.checked;
  const voters = votersOf(situation);
  const warnings = forVoters(
    situation,
    ({ facts }) =>
      facts.notices.filter(({ code }) => code === "disk").map(({ text }) => ({ evidence: text })),
  );
  const quotas = voters.flatMap(({ facts }) => facts.view?.database?.quotaBytes ?? []);
  if (quotas.length === 0) {
    const free = voters.flatMap(({ facts }) => facts.disk?.freeBytes ?? []);
    const left = free.length === 0 ? "" : ` (${bytes(Math.min(...free))} free)`;
    return [...needsOperator(situation, `a member fails on a full disk${left}`), ...warnings];
  }
  const usedBytes = Math.max(...voters.map(({ facts }) => facts.view?.database?.bytes ?? 0));
  const shortOfSpace = voters.find(({ facts }) => (diskAtQuota(facts)?.freeBytes ?? 0) < 0)?.facts;
  const otherwise = shortOfSpace?.disk === undefined
    ? `writes stop at ${bytes(Math.min(...quotas))} (now ${bytes(usedBytes)})`
    : `the disk of ${shortOfSpace.node} (${
      bytes(shortOfSpace.disk.freeBytes)
    } free) is full before the quota of ${bytes(Math.min(...quotas))}`;
  const tasks = situation.run.service.tasks?.filter(({ cures }) => cures !== undefined) ?? [];
  if (tasks.length === 0) {
    // Do not advise compaction if the disk fills first, because compaction starts only when the database reaches its
    // quota.
    const fix = shortOfSpace === undefined
      ? "policy.defrag: { compact: true }"
      : `free disk space on ${shortOfSpace.node}, or lower the quota`;
    return [...needsOperator(situation, otherwise, fix), ...warnings];
  }
  const factsAtQuota = voters.map(({ facts, outlook }) =>
    [facts.node, { ...facts, disk: diskAtQuota(facts), ...outlook.whenFull }] as const
  );
  const [nodeWithFullDisk] = factsAtQuota.find(([, { disk }]) => disk !== undefined && disk.freeBytes < 0) ??
    [];
  const diskGap = nodeWithFullDisk === undefined ? undefined : {
    evidence: `Quorate cannot defragment on the full disk of ${nodeWithFullDisk}`,
    unblock: `free disk space on ${nodeWithFullDisk}, or lower the quota`,
  };
  const plan = planAfter(situation, {
    ...seen,
    nodes: { ...seen.nodes, ...Object.fromEntries(factsAtQuota) },
  }, {
    tasks,
  });
  // Skip the refusal that only reports the alarm itself.
  const refusals = plan.refusals.filter(({ reason }) => reason?.kind !== "refusesWrites");
  const gap = cannotAct(situation, "defrag") ?? diskGap ??
    lacks({ ...plan, refusals }, (change) => change.case === "task");
  return [
    ...unlessGap(situation, gap, "Quorate compacts and defragments it", otherwise),
    { evidence: "if live data fills the quota, an operator has to delete keys or raise it" },
    ...warnings,
  ];
}

/** The data disk after the database has grown to its quota. Its free space is negative if the database does not fit. */
function diskAtQuota({ disk, view }: NodeFacts): NodeFacts["disk"] {
  const { bytes: size = 0, quotaBytes = size } = view?.database ?? {};
  return disk && { ...disk, freeBytes: disk.freeBytes - Math.max(0, quotaBytes - size) };
}

/** An expiry more than ten years away is ignored, because the hosts will not last that long. */
const FAR_OFF_MS = 3653 * 86_400_000;

const day = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

export function certificateExpiry(situation: AuditInput): readonly AuditFinding[] {
  const { seen } = situation.checked;
  const expiries = expiriesIn(seen);
  const [first] = expiries;
  const { certificates } = situation.run.service;
  if (first === undefined) {
    return certificates === undefined && votersOf(situation).every(({ outlook }) => !outlook.usesTls)
      ? [{ outcome: "notApplicable", evidence: "the service uses no TLS" }]
      : [{
        outcome: "unknown",
        evidence: "Quorate cannot read the certificates",
        unblock: "watch their expiry with your own monitoring",
      }];
  }
  const details = [...Map.groupBy(expiries, ({ path, use }) => `${use === "ca" ? "the CA in " : ""}${path}`)]
    .map((
      [what, [earliest = first]],
    ) => ({ evidence: `${what} is valid until ${day(earliest.untilMs)}` }));
  const due = expiring(seen).flatMap(({ evidence, unblock, reason }): readonly AuditFinding[] =>
    reason?.kind === "certificateExpires" && reason.expired
      ? [{ outcome: "dangerous", trap: "expired", evidence, unblock }]
      : needsOperator(situation, evidence, unblock)
  );
  if (first.untilMs - situation.checked.wallMs > FAR_OFF_MS) {
    return [{ outcome: "notApplicable", evidence: `none expires before ${day(first.untilMs)}` }, ...details];
  }
  const leaves = expiries.filter(({ use }) => use !== "ca");
  const foreign = leaves.find(({ managed }) => !managed);
  const otherwise = `nothing renews it before ${day((foreign ?? leaves[0] ?? first).untilMs)}`;
  const gap = renewalGap(situation, foreign?.path);
  const clients = situation.management?.broken.clients;
  return [
    ...due,
    ...clients ? needsOperator(situation, clients.evidence, clients.unblock) : [],
    ...unlessGap(situation, gap, "Quorate renews it in time", otherwise),
    ...details,
  ];
}

/** Why Quorate would not renew the certificates. `foreignPath` is the path of a certificate that Quorate does not issue. */
function renewalGap(situation: AuditInput, foreignPath: string | undefined): Parameters<typeof unlessGap>[1] {
  if (situation.run.service.certificates?.issue === undefined) {
    const isShared = sharedCertificates(situation.checked.seen).length > 0;
    return {
      evidence: "Quorate does not issue the certificates",
      isImplied: true,
      unblock: isShared
        ? "renew it with the tool that copies it to all members"
        : "options.tls.issue: { ca: FOLDER }",
    };
  }
  if (foreignPath !== undefined) {
    return { evidence: `Quorate does not issue ${foreignPath}`, unblock: "renew that file yourself" };
  }
  return cannotAct(situation, "certificates") ?? situation.management?.broken.certificates;
}
