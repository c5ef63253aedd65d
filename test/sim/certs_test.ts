import assert from "node:assert/strict";
import { powerOff } from "../../src/sim/faults/random_faults.ts";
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
  const beginning = /certificates n\d(,n\d)+$/m;
  let isOff = false;
  const play = (isFaulty: boolean) =>
    playCertificates(5, (happening, world) => {
      if (!isFaulty || isOff || happening.event !== "changeStarted" || !happening.subject.includes(",")) {
        return;
      }
      isOff = true;
      const host = world.host(happening.subject.split(",").at(-1)!);
      world.fault(host.name, "a host is off", "a host is off");
      powerOff(world, host, 200_000, 200_000);
    });
  /** The first change of several members, up to the next change or the end of its run. */
  const jointChange = (trace: readonly string[]): string => {
    const rest = trace.slice(trace.findIndex((line) => beginning.test(line)) + 1);
    return rest.slice(0, rest.findIndex((line) => / (ends \w+,|certificates n\d)/.test(line))).join("\n");
  };
  assert.match(
    jointChange((await play(false)).trace),
    /\(restarts\)\n.*\(restarts\)/,
    "a joint restart is due",
  );
  const { violation, trace } = await play(true);
  assert.equal(violation, undefined);
  assert.match(jointChange(trace), /a host is off/);
  assert.doesNotMatch(jointChange(trace), /\(restarts\)/);
});
