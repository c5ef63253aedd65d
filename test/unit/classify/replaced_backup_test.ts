/** The loss of a restore, if the newest backup is of a cluster that a recovery has replaced. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { copyMark, type Memory } from "../../../src/model/facts/observation.ts";
import { cluster, input, target } from "../core_samples.ts";

const three = target("n1 n2 n3");
const REPLACED_MS = 1_000_000;
const memory: Memory = {
  attempts: {},
  clusterId: "new",
  former: ["old", "older", "original", copyMark("original")],
  replacement: { oldId: "old", atMs: REPLACED_MS },
};

function lossOfRestore(clusterId: string, takenMs: number): string {
  const hosts = [
    { name: "n4", addresses: ["10.0.0.4"], state: "silent", isVoter: true, isRecorded: true } as const,
  ];
  const reverted = { ...three, unlistedCluster: { clusterId: "new", hosts, otherConfig: undefined } };
  const seen = {
    ...cluster(three, ""),
    storedBackups: { found: [{ name: "b", clusterId, takenMs }], isComplete: true },
  };
  const { ways } = assess(input(reverted, seen, { memory }));
  return ways.find(({ source }) => source === "snapshot")?.loses ?? assert.fail();
}

Deno.test("the loss of a backup that may be later than its cluster's replacement counts from that replacement", () => {
  assert.match(lossOfRestore("old", REPLACED_MS + 1), /all writes since a recovery replaced cluster old/);
  assert.match(lossOfRestore("older", REPLACED_MS - 1), /all writes since a recovery replaced cluster older/);
});

Deno.test("the loss of any other backup counts from that backup", () => {
  assert.doesNotMatch(lossOfRestore("old", REPLACED_MS - 1), /replaced/);
  assert.doesNotMatch(lossOfRestore("new", REPLACED_MS + 1), /replaced/);
  assert.doesNotMatch(lossOfRestore("original", REPLACED_MS + 1), /replaced/);
});
