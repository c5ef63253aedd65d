/** The row for a full database compares the quota with the disk. */
import assert from "node:assert/strict";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import { databaseFull } from "../../../../src/features/audit/limits.ts";
import type { Management } from "../../../../src/features/audit/situation.ts";
import type { Outside } from "../../../../src/engine/outside.ts";
import { clock } from "../../../../src/manager/compose.ts";
import { DEFRAG_DEFAULTS } from "../../../../src/model/policy/defrag_thresholds.ts";
import type { NodeFacts } from "../../../../src/model/facts/node.ts";
import { sampleCluster } from "../../../../src/plan/sample.ts";
import { bound } from "../../../../src/authoring/testing/subject.ts";

const MIB = 2 ** 20;
const SIZE = 100 * MIB;
const QUOTA = 2048 * MIB;

function finding(freeMiB: number, compact = true) {
  const defrag = { ...DEFRAG_DEFAULTS, compact };
  const { service, target } = bound({
    plugin: { ...etcd, bind: (to, playbook) => etcd.bind({ ...to, defrag }, playbook) },
  });
  const base = sampleCluster(target, target.desired);
  const sized = (facts: NodeFacts): NodeFacts => ({
    ...facts,
    settings: {},
    disk: { freeBytes: freeMiB * MIB, totalBytes: 8192 * MIB, readOnly: false },
    details: { space: { size: SIZE, inUse: SIZE, quota: QUOTA } },
    view: {
      alarms: [] as readonly string[],
      database: { bytes: SIZE, quotaBytes: QUOTA },
    } as NodeFacts["view"],
  });
  const seen = {
    ...base,
    members: base.members.map((member) => ({ ...member, version: "3.6.5" })),
    nodes: Object.fromEntries(Object.values(base.nodes).map((facts) => [facts.node, sized(facts)])),
  };
  return databaseFull({
    run: {
      service: { ...service, forbids: () => undefined, drift: () => ({ settings: {} }) },
      target,
      outside: { clock, token: () => "" } as Outside,
    },
    checked: { seen, memory: { attempts: {} }, wallMs: 1e12 },
    readiness: undefined,
    hosts: {},
    management: { alertsOn: ["refusal"], broken: {} } as Partial<Management> as Management,
  })[0];
}

Deno.test("a full database is handled only if the disk holds the quota", () => {
  assert.equal(finding(4096)?.outcome, "handled");
  assert.equal(finding(500)?.outcome, "alertOnly");
});

Deno.test("compaction is not advised for a disk that is full before the quota", () => {
  assert.match(finding(4096, false)?.unblock ?? "", /compact: true/);
  assert.match(finding(500, false)?.unblock ?? "", /^free disk space on n1, or lower the quota/);
});
