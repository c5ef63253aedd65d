import assert from "node:assert/strict";
import { readFence, readIntent, readLatch, readStarted } from "../../../src/node/marks.ts";
import { answered, missing } from "./host.ts";

const former = "quorate=1\ndataPath=/d\nfsId=f1\nclusterId=c1\nmemberId=a1\nvoters=n1,n2\n";
const latch = former.replace("\n", "\nmount=/ /d\nfsUuid=u-1\n");
const fields = { dataPath: "/d", fsId: "f1", clusterId: "c1", memberId: "a1", voters: ["n1", "n2"] };

Deno.test("a latch is read with the place of its data and the voters' nodes", () => {
  assert.deepEqual(readLatch(answered(latch)), { ...fields, mount: "/ /d", fsUuid: "u-1" });
});

Deno.test("a latch of 0.1.0 is read, and recognized as lacking the mount", () => {
  assert.deepEqual(readLatch(answered(former)), { ...fields, outdated: true });
});

Deno.test("a latch names the clusters that its own cluster has replaced", () => {
  const found = readLatch(answered(`${latch}former=c0,c9\n`));
  assert.deepEqual(typeof found === "string" ? found : found.former, ["c0", "c9"]);
  assert.equal(readLatch(answered(`${latch}former=c0,c`)), "unknown", "torn");
});

Deno.test("the marks intent, started and fenced are parsed", () => {
  const mark = (lines: string) => answered(`quorate=1\n${lines}\n`);
  assert.deepEqual(readIntent(mark("token=t\nmembers=n1,n2")), { token: "t", members: ["n1", "n2"] });
  assert.deepEqual(readStarted(mark("dataPath=/a=b c\nfsId=f")), { dataPath: "/a=b c", fsId: "f" });
  assert.deepEqual(readFence(mark("unit=u")), { unit: "u", pristine: undefined, decider: undefined });
  const whole = readFence(mark("unit=u\ndecider=n1\npristine=a1"));
  assert.deepEqual(whole, { unit: "u", pristine: "a1", decider: "n1" });
});

Deno.test("a mark counts as absent only if its file does not exist", () => {
  assert.equal(readLatch(missing), "none");
  const failures = [
    undefined,
    answered("", 1, "cat: /var/lib/quorate/metadata/latch: Input/output error\n"),
    answered("", 1, "cat: /var/lib/quorate/metadata/latch: Permission denied\n"),
    { code: "timedOut", out: "", err: missing?.err ?? "" } as const,
  ];
  for (const asked of failures) {
    assert.equal(readLatch(asked), "unknown");
  }
});

Deno.test("a latch that is truncated anywhere is unknown", () => {
  for (let length = 0; length < latch.length; length++) {
    assert.equal(readLatch(answered(latch.slice(0, length))), "unknown", `${length} bytes`);
  }
  assert.equal(readLatch(answered(latch.replace("quorate=1", "quorate=2"))), "unknown");
  assert.equal(readLatch(answered(`${latch}memberId=b2\n`)), "unknown");
  assert.equal(readLatch(answered(`${latch}torn\n`)), "unknown");
});
