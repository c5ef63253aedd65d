/** A member that serves has not converged while its unit is still starting, or has temporary settings. */
import assert from "node:assert/strict";
import { urgencyOf } from "../../../src/model/problems/urgency.ts";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { UnitFacts } from "../../../src/model/facts/node.ts";
import type { Member } from "../../../src/model/facts/observation.ts";
import { systemd } from "../../../src/supervisors/systemd/mod.ts";
import { cluster, input, target } from "../core_samples.ts";

const THREE = "n1 n2 n3";
const JOIN_DROP_IN = "/run/systemd/system/kv.service.d/zz-quorate-join.conf";

/** All members are healthy, and the unit on n2 has these properties of `systemctl show`. */
function withUnit(properties: string, desired = THREE, member: Partial<Member> = {}) {
  const out = `Id=kv.service\nLoadState=loaded\nUnitFileState=enabled\nMainPID=7\n${properties}\n`;
  const unit: UnitFacts = systemd.read({ unit: { code: 0, out, err: "" } }).facts;
  const wanted = target(desired, "n1 n2 n3 n4");
  return input(wanted, cluster(wanted, THREE, { nodes: { n2: { unit } }, members: { n2: member } }));
}

const units = [
  { unit: "is still starting", properties: "ActiveState=activating", what: "startNeverEnds" },
  {
    unit: "has the settings of a join",
    properties: `ActiveState=active\nDropInPaths=/etc/a.conf ${JOIN_DROP_IN}`,
    what: "temporaryOverride",
  },
];

for (const { unit, properties, what } of units) {
  Deno.test(`assess() waits for a healthy member whose unit ${unit}, and then needs an operator`, () => {
    assert.equal(urgencyOf({ assessment: assess({ ...withUnit(properties), mayWait: true }) }), "automatic");
    const assessment = assess({ ...withUnit(properties), mayWait: false });
    assert.equal(urgencyOf({ assessment }), "needsOperator");
    assert.deepEqual(assessment.problems.map(({ reason }) => reason), [{
      kind: "unsupported",
      what,
      node: "n2",
    }]);
  });
}

Deno.test("classify() is steady if systemd only still lists the longer timeout of a finished start", () => {
  const dropIn = "/run/systemd/system/kv.service.d/zz-quorate-start.conf";
  assert.equal(classify(withUnit(`ActiveState=active\nDropInPaths=${dropIn}`)).kind, "steady");
});

Deno.test("classify() delays a join for an unfinished start, but not for good", () => {
  const growing = withUnit("ActiveState=activating", "n1 n2 n3 n4");
  assert.equal(classify({ ...growing, mayWait: true }).kind, "wait");
  assert.equal(classify({ ...growing, mayWait: false }).kind, "change");
});
