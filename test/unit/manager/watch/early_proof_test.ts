import assert from "node:assert/strict";
import { queryAbout } from "../../../../src/manager/watch/early_proof.ts";
import { cluster, host, sick, target } from "../../core_samples.ts";
import { fakeService as service } from "../../fake_service.ts";

const five = target("n1 n2 n3 n4 n5", "n1 n2 n3 n4 n5");
const seen = cluster(five, "n1 n2 n3 n4 n5", { members: { n2: sick } });
const withSpare = { service, target: { ...five, spares: [host("n6")] } };

Deno.test("queryAbout() asks the other healthy voters about the member of a late host", () => {
  const { members = [], from = [] } = queryAbout(withSpare, seen, "n3") ?? {};
  assert.deepEqual(members, seen.members.filter(({ node }) => node === "n3"));
  assert.deepEqual(from.map(({ name }) => name), ["n1", "n4", "n5"]);
});

Deno.test("queryAbout() asks nothing without a spare, a member or a quorum", () => {
  assert.equal(queryAbout({ service, target: five }, seen, "n3"), undefined);
  assert.equal(queryAbout(withSpare, seen, "n6"), undefined);
  assert.equal(queryAbout(withSpare, { ...seen, state: "lost" }, "n3"), undefined);
});
