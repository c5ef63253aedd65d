/** Tests which nodes a failed handshake blames. */
import assert from "node:assert/strict";
import fc from "fast-check";
import { handshakeProblems } from "../../../../src/features/diagnosis/requirements/handshakes.ts";

const UNVERIFIED = "/ca.pem does not verify the peer's certificate: unable to get local issuer certificate";
const REJECTED = "the peer rejects /own.pem: unknown ca";

/** The cause, if the certificates of `foreign` are from another CA, and `distrusting` have the wrong CA file. */
function causeAmong(
  nodes: readonly string[],
  foreign: readonly string[],
  distrusting: readonly string[] = [],
) {
  const rejects = (node: string, other: string) => foreign.includes(other) || distrusting.includes(node);
  const handshakes = nodes.flatMap((from) =>
    nodes.filter((to) => to !== from).map((to) => {
      if (rejects(from, to)) return { from, to, why: UNVERIFIED };
      return rejects(to, from) ? { from, to, why: REJECTED } : { from, to };
    })
  );
  return handshakeProblems(handshakes)[0];
}

const THREE = ["n1", "n2", "n3"];

Deno.test("one bad certificate is the only one to replace", () => {
  const advice = "give n2 certificates from a CA that all members trust, and restart there";
  assert.equal(causeAmong(THREE, ["n2"])?.unblock, advice);
  assert.equal(causeAmong(["n1", "n2"], ["n2"])?.unblock, advice, "without a third member");
});

Deno.test("a member that rejects good certificates is the one to correct", () => {
  const cause = causeAmong(THREE, [], ["n2"]);
  assert.deepEqual(cause?.nodes, ["n2"]);
  assert.match(
    cause?.unblock ?? "",
    /^correct the TLS files.* on n2, so that they agree with those of n1, n3/,
  );
});

Deno.test("the cause names exactly the nodes with a bad certificate", () => {
  const five = [...THREE, "n4", "n5"];
  fc.assert(fc.property(fc.subarray(five), (foreign) => {
    assert.deepEqual(causeAmong(five, foreign)?.nodes ?? [], foreign);
  }));
});
