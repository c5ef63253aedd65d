import assert from "node:assert/strict";
import { StableReadings } from "../../../src/engine/view/stable_reading.ts";
import type { DataFacts } from "../../../src/model/facts/node.ts";
import { sampleNode } from "../../../src/plan/sample.ts";

Deno.test("a doubtful reading is repeated until the files stop changing, and a lasting one only once", async () => {
  const readings = new StableReadings({ sleep: () => Promise.resolve() });
  const sample = sampleNode("n1");
  const read = async (...script: (readonly [DataFacts["state"], string])[]): Promise<string> => {
    const { data } = await readings.read("db n1", () => {
      const [state, out] = script.shift() ?? assert.fail("one check too many");
      const facts = { ...sample, data: { ...sample.data, state } };
      return Promise.resolve({ facts, asks: () => ({ "data-files": { code: 0, out, err: "" } }) });
    });
    assert.deepEqual(script, []);
    return data.state;
  };
  assert.equal(await read(["present", ""]), "present");
  assert.equal(await read(["damaged", "a\nb"], ["damaged", "b"], ["unknown", ""], ["empty", ""]), "empty");
  assert.equal(await read(["unknown", ""], ["unknown", ""]), "unknown");
  assert.equal(await read(["unknown", ""]), "unknown");
});
