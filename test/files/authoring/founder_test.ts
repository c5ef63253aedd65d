import assert from "node:assert/strict";
import ovsdb from "../../../examples/ovsdb/ovsdb.ts";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { goalFindings, sampleSteps } from "../../../src/authoring/check/goals.ts";
import { samplesOf } from "../../../src/plan/sample.ts";
import { growsFromOne } from "../../../src/authoring/on_hosts/founder.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import withLearners from "../../lab/short/unnamed_plugin.ts";

Deno.test("growsFromOne() holds only for a plugin whose other members join as learners", () => {
  const subjects = [withLearners, ovsdb, etcd].map((plugin) => bound({ plugin }));
  assert.deepEqual(subjects.map(({ service, target }) => growsFromOne(service, target)), [
    true,
    false,
    false,
  ]);
});

Deno.test("goalFindings() accepts a bootstrap that starts only its founder", () => {
  const subject = { ...bound({ plugin: withLearners }), plugin: withLearners };
  const variants = samplesOf(subject.target, "bootstrap")
    .map((sample) => ({ ...sample, steps: sampleSteps(subject, sample.change, sample.seen) }));
  assert.deepEqual(goalFindings({ ...subject, variants }), []);
});
