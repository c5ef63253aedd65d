import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { firstScreen } from "../../../src/report/first_screen.ts";
import { ink } from "../../../src/report/lines.ts";
import { cluster, empty, input, place, sick, target, unreachable } from "../core_samples.ts";

function screenWith(facts: Partial<NodeFacts>): string {
  const three = target("n1 n2 n3");
  const seen = cluster(three, "n1 n2 n3", { nodes: { n3: facts }, members: { n3: sick } });
  return ink(
    firstScreen({ seen, assessment: assess(input(three, seen)) }, { args: ["-c", "site.yaml"] }),
    false,
  );
}

Deno.test("firstScreen() has the command for a disk that is gone for good", () => {
  const screen = screenWith({ ...empty, latch: "none", started: "none" });
  assert.match(screen, /^Next +Mount the right disk/m);
  assert.match(screen, /^Other +If the data is gone for good:\n +quorate rebuild kv n3 -c site.yaml$/m);
  assert.doesNotMatch(screen, /audit/);
});

/** The screen for n3 with this data, as one line. Its latch records a disk with this mount. */
function screenWithDisk(mount: string, data: Partial<NodeFacts["data"]>): string {
  const { latch } = cluster(target("n1 n2 n3"), "n1 n2 n3").nodes["n3"] ?? {};
  assert.ok(typeof latch === "object");
  return screenWith({
    process: "no",
    latch: { ...latch, mount, fsUuid: "u-1" },
    data: { state: "empty", identity: "none", place, ...data },
  }).replaceAll(/\s+/g, " ");
}

Deno.test("firstScreen() offers a newly formatted disk only where Quorate would accept it", () => {
  const unmounted = { state: "unknown", why: "its disk is not mounted" } as const;
  assert.match(screenWithDisk("/ /var/lib", unmounted), /mount a newly formatted disk at \/var\/lib;/);
  assert.doesNotMatch(screenWithDisk("/ /", unmounted), /formatted/);
  assert.doesNotMatch(screenWithDisk("/subvolume /var/lib", unmounted), /formatted/);
});

Deno.test("firstScreen() says that a newly formatted disk is accepted", () => {
  assert.match(screenWithDisk("/ /var/lib", { isOnNewDisk: true }), /newly formatted disk is accepted/);
  assert.doesNotMatch(screenWithDisk("/ /var/lib", {}), /formatted/);
});

Deno.test("firstScreen() says how to replace a dead host", () => {
  assert.match(screenWith(unreachable), /^Other +Put another node in the place of n3/m);
});
