import assert from "node:assert/strict";
import { readDocument } from "../../../src/node/document.ts";

/**
 * Parses a document with one answer, whose output is `out`. If `err` is undefined, the answer has no error
 * file.
 */
function read(out: readonly number[], err: readonly number[] | undefined, code = "0\n") {
  const errors = err === undefined ? [] : [["a.err", err.length, 1]];
  const files = [["a.code", code.length, 1], ["a.out", out.length, 1], ...errors, 0];
  const bytes = Uint8Array.of(...new TextEncoder().encode(code), ...out, ...err ?? []).toBase64();
  const services = [{ name: "s", files, bytes }, 0];
  const text = `\n${JSON.stringify({ quorate: 1, begun: "1", ended: "2", missing: [0], services })}`;
  return readDocument(new TextEncoder().encode(text))?.services.get("s")?.a;
}

Deno.test("each answer of a check document is decoded independently of its neighbours", () => {
  const cases = {
    "plain text": [[0x61, 0x62], [0x63]],
    "no UTF-8": [[0x61, 0xff], [0x80, 0x62]],
    "a character that is cut off, before one that would complete it": [[0x61, 0xc3], [0xa9, 0x62]],
    "longer characters": [[0xc3, 0xa9, 0x61], [0xf0, 0x9f, 0x99, 0x82]],
    "a byte order mark": [[0xef, 0xbb, 0xbf, 0x61], [0x62]],
  };
  for (const [what, [out = [], err = []]] of Object.entries(cases)) {
    const decoded = [out, err].map((bytes) => new TextDecoder().decode(Uint8Array.of(...bytes)));
    assert.deepEqual(read(out, err), { code: 0, out: decoded[0], err: decoded[1] }, what);
  }
});

Deno.test("a precomputed answer has no errors, and a question without an error section counts as not asked", () => {
  assert.deepEqual(read([0x61], undefined), { code: 0, out: "a", err: "" });
  // Exit code 1 can mean "there is no data", so an answer without its error file must not be accepted.
  assert.equal(read([], undefined, "1\n"), undefined);
});
