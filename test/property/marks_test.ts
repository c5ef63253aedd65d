/** Parsing a truncated or overwritten mark never yields information that the mark did not contain. */
import assert from "node:assert/strict";
import fc from "../fast_check.ts";
import { readFence, readIntent, readLatch, readStarted } from "../../src/node/marks.ts";
import { answered } from "../unit/node/host.ts";
import { forAll } from "./for_all.ts";

const word = fc.string({ unit: fc.constantFrom(..."abcXYZ019._-"), minLength: 1, maxLength: 12 });
const path = fc.array(word, { minLength: 1, maxLength: 4 }).map((parts) => `/${parts.join("/")}`);
const names = fc.array(word, { minLength: 1, maxLength: 5 });
const place = { mount: path, fsUuid: word, dataPath: path, fsId: word };
const plain = { noNullPrototype: true } as const;

const marks = {
  latch: {
    read: readLatch,
    value: fc.record({ ...place, clusterId: word, memberId: word, voters: names }, plain),
  },
  intent: { read: readIntent, value: fc.record({ token: word, members: names }, plain) },
  started: { read: readStarted, value: fc.record(place, plain) },
} as const;

const textOf = (value: object): string =>
  `quorate=1\n${
    Object.entries(value).map(([k, v]) => `${k}=${Array.isArray(v) ? v.join(",") : v}\n`).join("")
  }`;

for (const [name, { read, value }] of Object.entries(marks)) {
  Deno.test(`the mark ${name} is read back, and is unknown if it is torn, has a duplicate line or has noise`, () => {
    const written: fc.Arbitrary<object> = value;
    forAll(500, [written, fc.nat(), fc.string({ unit: "binary" })], (mark, at, noise) => {
      const text = textOf(mark);
      assert.deepEqual(read(answered(text)), mark);
      assert.equal(read(answered(text.slice(0, at % text.length))), "unknown");
      assert.equal(
        read(answered(text + text.split("\n")[1 + at % Object.keys(mark).length] + "\n")),
        "unknown",
      );
      if (!noise.includes("=")) assert.equal(read(answered(`${text}${noise}x\n`)), "unknown");
      assert.equal(read(answered(`${noise}${text}`)) === "unknown" || noise === "", true);
      assert.equal(read({ ...answered(text), code: "timedOut" }), "unknown");
    });
  });
}

Deno.test("arbitrary bytes are read neither as a mark nor as its absence", () => {
  const keys = ["dataPath=", "fsId=", "fsUuid=", "mount=", "voters=", "token=", "members=", "unit="];
  const text = fc.oneof(
    fc.string({ unit: "binary", maxLength: 300 }),
    fc.string({ unit: "binary", maxLength: 100 }).map((s) => `quorate=1\n${s}\n`),
    fc.array(fc.constantFrom(...keys, ..."/,\na=")).map((parts) => `quorate=1\n${parts.join("")}\n`),
  );
  forAll(1_000, [text, fc.integer({ min: 0, max: 255 })], (out, code) => {
    const asked = { code, out, err: out };
    for (const read of [readLatch, readIntent, readStarted, readFence]) {
      const mark = read(asked);
      assert.notEqual(mark, "none");
      if (typeof mark !== "string") assert.equal(code, 0);
      if (typeof mark === "object" && "dataPath" in mark) assert.match(mark.dataPath, /^\//);
      if (typeof mark === "object" && "members" in mark) assert.ok(mark.members.length > 0);
    }
  });
});
