/** Tests when the diagnosis blames a disk. */
import assert from "node:assert/strict";
import { diskFacts } from "../../../../src/features/diagnosis/disk_facts.ts";
import { mayExplain } from "../../../../src/features/diagnosis/relevance.ts";
import { FULL_BYTES } from "../../../../src/model/advice/precondition.ts";
import { full } from "../../../../src/rules/hosts/node_fit.ts";
import { host } from "./answers.ts";

const MIB = 1024 ** 2;

const spaceOf = (freeBytes: number, totalBytes: number) =>
  diskFacts(host(1, { disks: `/srv/data|1 ${totalBytes} ${freeBytes} 0 0|` }))[0] ?? assert.fail();

Deno.test("the diagnosis calls a disk used up exactly if the rules refuse a start on it", () => {
  const { node, facts } = host(1, {});
  for (const totalBytes of [8 * MIB, 10_000 * MIB]) {
    for (const freeBytes of [0, FULL_BYTES - 1, FULL_BYTES, 8 * MIB]) {
      const refusal = full(node, { ...facts, disk: { freeBytes, totalBytes, readOnly: false } });
      const { value } = spaceOf(freeBytes, totalBytes);
      assert.equal(value === "used up", refusal !== undefined, `${freeBytes} of ${totalBytes}`);
    }
  }
});

Deno.test("a disk with little space explains a fault only if the member's error says so", () => {
  const low = spaceOf(8 * MIB, 10_000 * MIB);
  for (
    const error of [
      "failed to preallocate: no space left on device",
      "error: monitor data filesystem reached concerning levels of available storage space",
      "reached critical levels of available space on local monitor storage -- shutdown!",
    ]
  ) {
    assert.equal(mayExplain(low, error), true, error);
    assert.equal(mayExplain(spaceOf(5_000 * MIB, 10_000 * MIB), error), false, error);
  }
  assert.equal(mayExplain(low, "permission denied"), false);
});
