/** The rows of the audit, from sample observations. */
import assert from "node:assert/strict";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import type { HostTests } from "../../../../src/features/audit/host_tests.ts";
import type { Management } from "../../../../src/features/audit/situation.ts";
import type { Outside } from "../../../../src/engine/outside.ts";
import { clock } from "../../../../src/manager/compose.ts";
import { type Audit, type AuditEvent, auditExitCode } from "../../../../src/model/problems/audit.ts";
import type { Notice } from "../../../../src/model/facts/node.ts";
import type { Policy } from "../../../../src/model/facts/observation.ts";
import type { ReadinessResult } from "../../../../src/model/problems/readiness.ts";
import { sampleCluster } from "../../../../src/plan/sample.ts";
import { auditPage, auditSection } from "../../../../src/features/audit/report_html.ts";
import { auditText } from "../../../../src/features/audit/report.ts";
import { widthOf } from "../../../../src/report/lines.ts";
import { bound } from "../../../../src/authoring/testing/subject.ts";
import { steadyAudit } from "./steady_audit.ts";

const HOST: HostTests = {
  unit: "etcd.service",
  isOutsideUnit: false,
  restart: "no",
  startsAtBoot: "yes",
  hasGuard: true,
  start: undefined,
  mounts: [],
  stops: [],
  unprotected: undefined,
};
const MANAGED: Management = {
  scheduler: undefined,
  alertsOn: ["refusal", "quorumLost"],
  hasMetrics: true,
  hasLeases: false,
  withoutReboots: undefined,
  broken: {},
  drill: undefined,
};

interface Variant {
  readonly members?: readonly string[];
  readonly policy?: Partial<Policy>;
  readonly host?: Partial<HostTests> | "silent";
  readonly management?: Partial<Management> | "none";
  readonly settings?: Readonly<Record<string, string>>;
  readonly notices?: readonly Notice[];
  readonly results?: readonly ReadinessResult[];
}

function audit(
  { members = ["n1", "n2", "n3"], policy, host, management, settings, notices = [], results = [] }: Variant =
    {},
): Audit {
  const { service, target } = bound({ plugin: etcd, members });
  const base = sampleCluster(target, target.desired);
  const nodes = Object.fromEntries(
    Object.values(base.nodes).map((facts) => [facts.node, { ...facts, settings, notices }]),
  );
  // The audit rows use only the clock and `token`.
  const outside = { clock, token: () => "" } as Outside;
  return steadyAudit({
    run: {
      service: { ...service, forbids: () => undefined, drift: () => ({ settings: {} }) },
      target: {
        ...target,
        spares: target.nodes.slice(-1),
        policy: { ...target.policy, replaceAfterMs: 600_000, ...policy },
      },
      outside,
    },
    checked: { seen: { ...base, nodes }, memory: { attempts: {} }, wallMs: 0 },
    readiness: { checkedMs: 0, results },
    hosts: host === "silent" ? {} : Object.fromEntries(members.map((name) => [name, { ...HOST, ...host }])),
    management: management === "none" ? undefined : { ...MANAGED, ...management },
  });
}

const outcomes = (variant: Variant, ...events: readonly AuditEvent[]): string =>
  audit(variant).rows.filter(({ event }) => events.includes(event)).map(({ outcome }) => outcome).join(" ");
const repairs = (variant: Variant): string => outcomes(variant, "processCrash", "diskLoss", "hostLoss");
const problem = { evidence: "it fails", unblock: "repair it" };

Deno.test("a repair is automatic only if a scheduler runs and the policy permits it", () => {
  assert.equal(repairs({}), "handled handled handled");
  assert.equal(repairs({ policy: { paused: true } }), "alertOnly alertOnly alertOnly");
  assert.equal(repairs({ policy: { readOnly: "why" } }), "alertOnly alertOnly alertOnly");
  assert.equal(repairs({ policy: { allow: ["restart"] } }), "handled alertOnly alertOnly");
  assert.equal(repairs({ policy: { allow: ["add", "remove"] } }), "alertOnly alertOnly handled");
  assert.equal(repairs({ management: { scheduler: problem } }), "unprotected unprotected unprotected");
  assert.equal(
    repairs({ management: "none", host: { restart: "always" } }),
    "handled unprotected unprotected",
  );
});

Deno.test("the audit counts an alert as protection only if it would be sent", () => {
  for (
    const management of [{ alertsOn: undefined }, { alertsOn: ["change"] }, {
      broken: { alerts: problem },
    }] as const
  ) {
    assert.equal(repairs({ policy: { allow: [] }, management }), "unprotected unprotected unprotected");
  }
});

Deno.test("the audit counts a failed readiness check as unprotected, and an unanswered one as unknown", () => {
  const about = { check: "test", ...problem };
  const results = [
    { ...about, node: "n2", neededFor: ["repair"], result: "unknown" },
    { ...about, node: "n4", neededFor: ["replace"], result: "fails" },
  ] as const;
  assert.equal(repairs({ results }), "handled unknown alertOnly");
  assert.equal(outcomes({ host: "silent" }, "processCrash", "powerLoss"), "unknown unknown");
  assert.equal(auditExitCode([audit({ host: "silent" })]), 1);
});

Deno.test("a spare that has failed the preflight of the last drill replaces nobody", () => {
  const after = (subject: string, result: "passed" | "failed"): string => {
    const checks = [{ part: "spare", subject, result, ...problem }] as const;
    const drill = { service: "etcd", plugin: "etcd", startedAt: "", endedAt: "", checks };
    return outcomes({ management: { drill } }, "hostLoss");
  };
  assert.equal(after("n4 (preflight)", "failed"), "alertOnly");
  assert.equal(after("n4 (preflight)", "passed"), "handled");
  assert.equal(after("n5 (preflight)", "failed"), "handled");
});

Deno.test("the audit reports that two voters tolerate no failure", () => {
  assert.equal(repairs({ members: ["n1", "n2"] }), "dangerous dangerous dangerous");
});

Deno.test("etcd's settings decide what a start on an empty disk does", () => {
  const traps = (list: string, state: string, hasGuard = false) =>
    audit({ host: { hasGuard }, settings: { "--initial-cluster": list, "--initial-cluster-state": state } })
      .rows.flatMap(({ findings }) => findings.flatMap(({ trap }) => trap ?? []));
  assert.deepEqual(traps("a=x", "new"), ["secondCluster", "emptyCluster"]);
  assert.deepEqual(traps("a=x,b=y,c=z", "new"), ["emptyCluster"]);
  assert.deepEqual(traps("a=x,b=y,c=z", "existing"), ["emptyVote"]);
  assert.deepEqual(traps("a=x,a=y", "existing"), []);
  assert.deepEqual(traps("a=x", "new", true), []);
});

Deno.test("an audit fits one screen, and its page shows text from hosts as text", () => {
  const lines = auditText([audit({ management: { scheduler: problem } })], false);
  assert.ok(lines.length <= 24 && lines.every((line) => widthOf(line) <= 80));
  const hostile = audit({ host: { mounts: [{ kind: "memory", point: "/<script>" }] } });
  assert.equal(auditExitCode([hostile]), 3);
  assert.match(auditPage([hostile], "mg", "2026-01-02T03:04:05.000Z"), /&#60;script&#62;/);
});

Deno.test("the status page leaves the rows out while a member is down", () => {
  const healthy = audit();
  assert.match(auditSection(healthy), /A host is lost/);
  assert.doesNotMatch(
    auditSection({ ...healthy, quorum: { ...healthy.quorum, healthy: 2 } }),
    /A host is lost/,
  );
});

// https://github.com/kafka-dev/kafka/issues/106
Deno.test("a power loss is dangerous if the members would find no quorum after it, but a single crash is not", () => {
  const notices = [{ code: "coldStart", text: "no quorum" }] as const;
  assert.equal(outcomes({}, "powerLoss"), "handled");
  assert.equal(outcomes({ notices }, "powerLoss"), "dangerous");
  assert.equal(outcomes({ notices }, "processCrash"), "handled");
});

Deno.test("the audit shows ids that contradict each other, once for all nodes", () => {
  const notice: Notice = { code: "identity", certainty: "proven", text: "the file has another id" };
  const audits = [audit({ notices: [notice] })];
  assert.equal(
    JSON.stringify(auditText(audits, false)).match(/on n1, n2, [^"]*the file has another id/g)?.length,
    1,
  );
  assert.match(auditPage(audits, "manager", "now", {}), /the file has another id/);
});
