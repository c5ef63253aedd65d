import assert from "node:assert/strict";
import { distance, nearest } from "../../../src/model/did_you_mean.ts";

Deno.test("the edit distance counts a swap of adjacent letters as one edit", () => {
  assert.equal(distance("", "abc"), 3);
  assert.equal(distance("kitten", "sitting"), 3);
  assert.equal(distance("ectd", "etcd"), 1);
  assert.equal(distance("same", "same"), 0);
});

Deno.test("a misspelt name gets the likely name as a suggestion", () => {
  assert.equal(nearest("memberz", ["members", "options"]), "members");
  assert.equal(nearest("DATADIR", ["dataDir"]), "dataDir");
});

Deno.test("no name is suggested if none is close, or if two are equally close", () => {
  assert.equal(nearest("raft", ["etcd", "zookeeper"]), undefined);
  assert.equal(nearest("n9", ["n1", "n2", "n3"]), undefined);
  assert.equal(nearest("n1", []), undefined);
});
