/** Every test on hosts relies on this class to notice a lost write. */
import assert from "node:assert/strict";
import type { Running } from "../../hosts/process.ts";
import { Writer } from "../../drivers/writer.ts";

/** The last line is incomplete, so it does not count as an acknowledged write. */
const OUTPUT = "writer/1 1000\n- 1500\nwriter/2 4000\nwriter/3 4";
const BOTH = ["writer/1", "writer/2"];

/** `stored`: the keys of each member that answers. */
function writerWith(output: string, stored: Readonly<Record<string, readonly string[]>>): Writer {
  const running: Partial<Running> = { stdout: () => output, [Symbol.asyncDispose]: () => Promise.resolve() };
  const keys = (host: string) => Promise.resolve(stored[host] && new Set(stored[host]));
  return new Writer(running as Running, { resumeMs: 0, lagMs: 0, keys });
}

Deno.test("Writer counts only complete acknowledgements, and measures the longest stall", async () => {
  const writer = writerWith(OUTPUT, {});
  assert.deepEqual([writer.count, writer.stallSince(0), writer.stallSince(4_000)], [2, 3_000, 0]);
  await writer.mustBeKept("n1", () => Promise.resolve(BOTH));
});

const failures = [
  {
    condition: "one member lacks a write",
    output: OUTPUT,
    stored: { n1: BOTH, n2: ["writer/1"] },
    error: /n2 .*lost: writer\/2$/,
  },
  {
    condition: "a member does not answer",
    output: OUTPUT,
    stored: { n1: BOTH },
    error: /n2 .*cannot be read/,
  },
  {
    condition: "no write was acknowledged",
    output: "- 1000\n",
    stored: { n1: [], n2: [] },
    error: /no write/,
  },
];

for (const { condition, output, stored, error } of failures) {
  Deno.test(`Writer.judged() fails if ${condition}`, async () => {
    await assert.rejects(writerWith(output, stored).judged(["n1", "n2"]), error);
  });
}

Deno.test("Writer.goesOn() does not count writes from before its call", async () => {
  await assert.rejects(writerWith(`${OUTPUT}100\n`, {}).goesOn("now"), /writes continue now/);
});
