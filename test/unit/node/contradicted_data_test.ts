/** A plugin finds no data, and other facts of the node may disagree. */
import assert from "node:assert/strict";
import { dataOf } from "../../../src/node/data_state.ts";
import { view } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";

const place = { dataPath: "/data", fsId: "a54265dcdeff6c87" };
const answer = (out: string, code = 0) => ({ code, out, err: "" });

function stateOf(
  files: string,
  { serves = false, latched = true, deleted = false, dataPattern = /./ } = {},
): string {
  const asks = {
    path: answer(place.dataPath),
    "disk-free": answer(place.fsId),
    "data-files": answer(files),
    "deleted-files": answer("", deleted ? 0 : 1),
  };
  const reading = {
    disk: "none",
    view: serves ? view("a1") : undefined,
    settings: undefined,
    installed: undefined,
    dataPath: undefined,
    notices: [],
  } as const;
  const latch = latched ? { ...place, clusterId: "c", memberId: "a1", voters: [] } : "none";
  return dataOf(asks, reading, { ...fakeService, dataPattern }, {
    latch,
    started: place,
    fence: "none",
    process: serves ? "yes" : "no",
  }, undefined).state;
}

Deno.test("a directory with files is not empty, also after its member has crashed", () => {
  assert.equal(stateOf("nb.db\n", { serves: true }), "unknown");
  assert.equal(stateOf("nb.db\n"), "unknown");
  assert.equal(stateOf("myid\n", { dataPattern: /\.db$/ }), "empty");
  assert.equal(stateOf(""), "empty");
});

Deno.test("the directory of a serving member is empty only with evidence of a deletion", () => {
  assert.equal(stateOf("", { serves: true, latched: false }), "unknown");
  assert.equal(stateOf("", { serves: true, latched: false, deleted: true }), "empty");
  assert.equal(stateOf("", { serves: true }), "empty");
});
