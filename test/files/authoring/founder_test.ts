import assert from "node:assert/strict";
import ovsdb from "../../../examples/ovsdb/ovsdb.ts";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { growsFromOne } from "../../../src/authoring/on_hosts/founder.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import withLearners from "../../lab/short/etcd_plugin.ts";

Deno.test("growsFromOne() holds only for a plugin whose other members join as learners", () => {
  const subjects = [withLearners, ovsdb, etcd].map((plugin) => bound({ plugin }));
  assert.deepEqual(subjects.map(({ service, target }) => growsFromOne(service, target)), [
    true,
    false,
    false,
  ]);
});
