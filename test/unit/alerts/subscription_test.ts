import assert from "node:assert/strict";
import { isSubscribed } from "../../../src/alerts/incident.ts";
import type { Reason } from "../../../src/model/problems/reason.ts";

const refused = (reason: Reason) =>
  ({ key: "k", kind: "refusal", mayPass: false, evidence: "", reason }) as const;

Deno.test("a subscriber of quorumLost also gets an unknown quorum, and no other refusal", () => {
  const unknown = refused({ kind: "quorumUnknown", nodes: ["n1"] });
  assert.ok(isSubscribed(["quorumLost"], unknown));
  assert.ok(!isSubscribed(["change"], unknown));
  assert.ok(!isSubscribed(["quorumLost"], refused({ kind: "paused" })));
});
