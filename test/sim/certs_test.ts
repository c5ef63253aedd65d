import assert from "node:assert/strict";
import { certificateMutants } from "./certs_mutants.ts";
import { planAndRenew, playCertificates } from "./certs_schedule.ts";
import { edited } from "./plant.ts";

Deno.test("members keep trusting each other through renewals, rotations and joins, and converge", async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= 40; seed++) {
    const { violation, trace, faults } = await playCertificates(seed);
    assert.equal(violation, undefined, `seed ${seed}\n${trace.slice(-25).join("\n")}`);
    for (const kind of faults.keys()) seen.add(kind);
  }
  const wanted = ["renewal", "expiry", "expired CA", "rotation", "join", "a manager is killed"];
  assert.deepEqual(wanted.filter((kind) => !seen.has(kind)), []);
});

Deno.test("a step that a playbook adds after the installation is planned and run", async () => {
  const { plan, trace } = await planAndRenew(1);
  assert.match(
    plan.certificateSteps?.map(({ id }) => id).join(" ") ?? "",
    /sign-server:(n\d) install:\1 notify/,
  );
  assert.match(trace.join("\n"), /(n\d) +install:\1 [^]*\1 +notify \(nothing\)/);
});

Deno.test("the bugs for the certificate simulator can still be planted", () => {
  for (const mutant of certificateMutants) assert.equal(edited(mutant).size, 1);
});

Deno.test("members are not restarted together after one of their hosts has gone", async () => {
  const { violation, trace } = await playCertificates(7156);
  assert.equal(violation, undefined);
  assert.match(trace.join("\n"), /n3 +a host is off\n.*certificates n2,n3/);
});
