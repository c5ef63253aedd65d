import assert from "node:assert/strict";
import { nearest } from "../../../src/model/advice/did_you_mean.ts";

Deno.test("a swap of adjacent letters counts as one edit", () => {
  assert.equal(nearest("ectd", ["etcd"]), "etcd");
  assert.equal(nearest("tcde", ["etcd"]), undefined);
  assert.equal(nearest("emmbesr", ["members"]), "members");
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
