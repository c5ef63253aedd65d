/** A stopped cluster is started, and the quorum does not come back in time. */
import assert from "node:assert/strict";
import { ends, type World, world } from "./world.ts";

const stopped = (): World => {
  const w = world("n1 n2 n3");
  for (const name of ["n1", "n2", "n3"]) w.kill(name);
  return w;
};
const lost = (world: World) => world.events.flatMap((e) => e.event === "quorumLost" ? [e.refusal] : []);

Deno.test("members that were started and find no leader are a lost quorum, and the next run tries again", async () => {
  const w = stopped();
  w.electing = true;
  await ends(w, "quorumLost", 0);
  assert.deepEqual(w.log, ["n1: start n1", "n2: start n2", "n3: start n3"]);
  const [refusal] = lost(w);
  assert.match(refusal?.evidence ?? "", /; the service was started on n1, n2, n3 but does not serve$/);
  assert.match(
    refusal?.unblock ?? "",
    /^unless the members are still loading data.*`quorate explain n1`/,
  );

  for (const name of ["n1", "n2", "n3"]) w.kill(name);
  w.electing = false;
  await ends(w, "converged", 1);
});

Deno.test("members that exit again after their start are a lost quorum, not a failed change", async () => {
  const w = stopped();
  w.onRun = (command) => {
    if (command === "start n2" || command === "start n3") w.kill(command.slice(-2));
  };
  await ends(w, "quorumLost", 0);
  const [refusal] = lost(w);
  assert.match(refusal?.evidence ?? "", /1 of 3 members can run.* n3 was started and has exited again/);
  assert.deepEqual(refusal?.reason, { kind: "quorumLost", missing: ["n2", "n3"], needed: 2, voters: 3 });
});

Deno.test("no quorum is lost when it comes back at the last moment, or when another host has come back", async () => {
  const late = stopped();
  late.electing = true;
  late.onLook = () => {
    if (late.told("stepFailed").length > 0) late.electing = false;
  };
  await ends(late, "failed");
  await ends(late, "steady");

  const host = stopped();
  host.silent.add("n3");
  host.onRun = (command) => {
    if (command === "start n2") host.kill("n2");
  };
  host.onLook = () => {
    if (host.now > 30_000) host.silent.delete("n3");
  };
  await ends(host, "failed");
  assert.deepEqual(lost(host), []);
  host.onRun = () => {};
  await ends(host, "converged");
});
