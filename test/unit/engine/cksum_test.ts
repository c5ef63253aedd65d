import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { Cksum } from "../../../src/engine/steps/cksum.ts";

Deno.test("the checksum is that of the program cksum, however the data is split", async () => {
  for (const size of [0, 1, 255, 256, 65_537, 300_001]) {
    const data = new Uint8Array(randomBytes(size)), ours = new Cksum();
    for (let at = 0, length = 1; at < size; at += length, length *= 7) {
      ours.update(data.subarray(at, at + length));
    }
    const child = new Deno.Command("cksum", { stdin: "piped", stdout: "piped" }).spawn();
    await new Blob([data]).stream().pipeTo(child.stdin);
    assert.equal(ours.text(), new TextDecoder().decode((await child.output()).stdout).trim());
  }
});
