/** Exports that only custom plugins call. */
import assert from "node:assert/strict";
import * as q from "quorate";
import metad from "../../../examples/metad/metad.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { sampleCase } from "../../../src/plan/sample.ts";
import certificate from "../../relay/own.crt" with { type: "text" };

const { target } = bound({ plugin: metad });
const layout = { service: "s", unit: "s.service", dataDir: "/s", process: "s", diskId: "s_id" };
const idsOf = (steps: readonly { readonly id: string }[]): string => steps.map(({ id }) => id).join(" ");

Deno.test("recoverySteps fences the other nodes first, and all before the new cluster starts", () => {
  const { change, seen } = sampleCase(target, "recover", "n3");
  assert.ok(change.case === "recover");
  const steps = [q.prepareNewCluster(change.node, q.sh`prepare`, "prepare")];
  assert.equal(
    idsOf(q.recoverySteps(change, seen, layout, { whose: "none", unit: [], steps })),
    "fence:n1 fence:n2 fence:n3 ready:n3 succeed:n3 start:n3 wait-quorum",
  );
});

Deno.test("discardData fences a member before its data is set aside", () => {
  const { change, seen } = sampleCase(target, "rebuild", "n3");
  assert.ok(change.case === "rebuild");
  assert.equal(idsOf(q.discardData(change.node, change.member, seen, layout)), "fence:n3 set-aside:n3");
});

Deno.test("namesInsteadOf lists a certificate's hosts only if it lacks the given one", () => {
  assert.equal(q.namesInsteadOf(certificate, "127.0.0.1"), undefined);
  assert.deepEqual(q.namesInsteadOf(certificate, "::1"), ["127.0.0.1"]);
  assert.equal(q.namesInsteadOf("no certificate", "n1"), undefined);
});

Deno.test("packageUpgrade installs before the restart, and ends only once all are healthy", () => {
  const { change, seen } = sampleCase(target, "upgrade", "n3");
  assert.ok(change.case === "upgrade");
  const own = (id: string) =>
    q.step(id, q.run(q.sh`true`), { on: q.management, effect: q.nothing, idempotent: true });
  const context = { seen, nodes: target.nodes } as q.PlanContext<unknown>;
  const steps = q.packageUpgrade(change, context, {
    program: { service: "s", program: "s", sources: { archives: {}, installCommands: {} } },
    snapshot: [own("snapshot")],
    install: () => ({ title: "install", command: q.sh`install`, timeoutMs: 1 }),
    restart: own("restart"),
    end: own("end"),
  });
  assert.equal(idsOf(steps), "room:n1 room:n2 room:n3 snapshot install:n3 restart wait-all end");
});
