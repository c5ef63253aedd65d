/** Predictions come from the one list of rules, and leave present faults to the assessment. */
import assert from "node:assert/strict";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import { bound } from "../../../../src/authoring/testing/subject.ts";
import type { Outside } from "../../../../src/engine/outside.ts";
import { auditText } from "../../../../src/features/audit/report.ts";
import { pathAdvice, quorumOver } from "../../../../src/model/network/network.ts";
import { ink } from "../../../../src/report/lines.ts";
import type { Rule } from "../../../../src/rules/rule.ts";
import { patchDay } from "../../../../src/features/audit/host_restarts.ts";
import type { HostTests } from "../../../../src/features/audit/host_tests.ts";
import { diskLoss, hostLoss, processCrash } from "../../../../src/features/audit/member_failures.ts";
import { type AuditInput, votersOf } from "../../../../src/features/audit/situation.ts";
import { afterFailure, stopped } from "../../../../src/features/readiness/failures.ts";
import {
  recoveryResults,
  repairResult,
  replaceResult,
} from "../../../../src/features/readiness/rule_checks.ts";
import { clock } from "../../../../src/manager/compose.ts";
import type { Observation } from "../../../../src/model/facts/observation.ts";
import { sampleCluster } from "../../../../src/plan/sample.ts";
import { rules } from "../../../../src/rules/rules.ts";
import { steadyAudit } from "./steady_audit.ts";
import { imagine } from "../../../../src/classify/imagine.ts";

const { service, target } = bound({ plugin: etcd });
const healthy = sampleCluster(target, target.desired);
const host: HostTests = {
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

const situationOf = (seen: Observation): AuditInput => ({
  run: {
    service: { ...service, forbids: () => undefined, drift: () => ({ settings: {} }) },
    target,
    outside: { clock, token: () => "" } as Outside,
  },
  checked: { seen, memory: { attempts: {} }, wallMs: 0 },
  readiness: { checkedMs: 0, results: [] },
  hosts: { n1: host, n2: host, n3: host },
  management: {
    scheduler: undefined,
    alertsOn: ["refusal"],
    hasMetrics: true,
    hasLeases: false,
    withoutReboots: undefined,
    broken: {},
    drill: undefined,
  },
});

/** The results for a repair, a recovery and a restore on n1. */
function readinessIn(seen: Observation): readonly string[] {
  const situation = situationOf(seen);
  const voter = votersOf(situation)[0] ?? assert.fail();
  const input = imagine({ target: situation.run.target, judge: situation.run.service, seen, wallMs: 0 });
  return [...repairResult(input, voter), ...recoveryResults(input, voter)].map(({ neededFor, result }) =>
    `${neededFor} ${result}`
  );
}

Deno.test("a member that is down makes further failures dangerous, and no prediction repeats its repair", () => {
  const situation = situationOf(afterFailure(healthy, [stopped(healthy.nodes.n3 ?? assert.fail())]));
  for (const row of [processCrash, diskLoss, hostLoss, patchDay]) {
    const findings = row(situation);
    assert.deepEqual([findings[0]?.trap, findings[0]?.unblock], ["noMargin", undefined]);
    assert.doesNotMatch(JSON.stringify(findings), /n3/);
  }
});

Deno.test("beside a blocked path between two voters, the repair of the third is neither promised nor a second problem", () => {
  const path = { address: "", port: 2380, use: "peer", why: "timed out" } as const;
  const blocked = [{ ...path, from: "n2", to: "n3" }, { ...path, from: "n3", to: "n2" }];
  assert.deepEqual(readinessIn({ ...healthy, blocked }), ["recover ok", "restore ok"]);
});

Deno.test("a new rule changes the readiness results and the predictions", () => {
  const answers = () => [
    ...readinessIn(healthy),
    ...[processCrash, diskLoss].map((row) => row(situationOf(healthy))[0]?.outcome),
  ];
  assert.deepEqual(answers(), ["repair ok", "recover ok", "restore ok", "handled", "handled"]);
  rules.push({
    about: "change",
    check: () => ({
      rule: "node",
      evidence: "a freeze",
      unblock: "wait",
      preconditions: [{ kind: "serviceWorks" }],
    }),
  });
  try {
    assert.deepEqual(answers(), ["repair fails", "recover fails", "restore fails", "alertOnly", "alertOnly"]);
  } finally {
    rules.pop();
  }
});

const FREEZE = { rule: "S23", evidence: "a freeze", unblock: "end it" } as const;

function listed(rule: Rule): Disposable {
  rules.push(rule);
  return { [Symbol.dispose]: () => void rules.pop() };
}

for (const about of ["cluster", "node", "start", "change", "policy"] as const) {
  Deno.test(`the predictions for a lost host and its spare obey a new ${about} rule`, () => {
    const spare = target.nodes.at(-1) ?? assert.fail();
    const base = situationOf(healthy);
    const run = { ...base.run, target: { ...target, spares: [spare] } };
    const input = imagine({ target: run.target, judge: run.service, seen: healthy, wallMs: 0 });
    const answers = () => [
      hostLoss({ ...base, run })[0]?.outcome,
      replaceResult(input, votersOf(base)[0] ?? assert.fail(), spare)[0]?.result,
    ];
    assert.deepEqual(answers(), ["handled", "ok"]);
    using _rule = listed({ about, check: () => FREEZE });
    assert.deepEqual(answers(), ["alertOnly", "fails"]);
  });
}

Deno.test("no spare is recommended if a new rule excludes every replacement", () => {
  const advice = () => hostLoss(situationOf(healthy))[0]?.unblock;
  assert.equal(advice(), "spares: [NODE]");
  using _rule = listed({ about: "change", check: () => ({ ...FREEZE, isLimit: true }) });
  assert.equal(advice(), FREEZE.unblock);
});

Deno.test("a pending reboot does not make the repair of another member fail", () => {
  const n2 = { ...healthy.nodes.n2 ?? assert.fail(), rebootPending: true } as const;
  assert.deepEqual(readinessIn({ ...healthy, nodes: { ...healthy.nodes, n2 } }), readinessIn(healthy));
});

Deno.test("an audit says once how to open a blocked path between voters", () => {
  const path = { address: "10.0.0.3", port: 2380, use: "peer", why: "timed out" } as const;
  const blocked = [{ ...path, from: "n2", to: "n3" }, { ...path, from: "n3", to: "n2" }];
  const seen = { ...healthy, blocked, quorum: quorumOver(healthy.members, blocked) };
  const text = ink(auditText([steadyAudit(situationOf(seen))], false), false);
  const parts = text.replace(/\s+/g, " ").toLowerCase().split(pathAdvice(blocked).toLowerCase());
  assert.equal(parts.length, 2, text);
});

Deno.test("beside a problem, only -v shows the predictions, even if all members are healthy", () => {
  const audit = steadyAudit(situationOf(healthy));
  const problems = [{ certainty: "proven", evidence: "the cluster is unstable" }] as const;
  const textOf = (verbose: boolean): string =>
    ink(auditText([{ ...audit, assessment: { ...audit.assessment, problems } }], verbose), false);
  assert.doesNotMatch(textOf(false), /A host is lost/);
  assert.match(textOf(true), /A host is lost/);
});
