/** A link that flaps. Source: http://status.serverdensity.com/incidents/mkndjdppmhpf. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

furtherTest("maintenance does not rely on a server whose link flaps", async () => {
  await using site = await Ensemble.up("flapping", 3, "static");
  const config = await site.formed(THREE, { policy: { stabilize: "5s" } });
  const leader = await site.leader(THREE);
  const [flapping = "", other = ""] = THREE.filter((name) => name !== leader);
  const applyEndsWith = (code: number) =>
    until(
      `apply exits with ${code}`,
      async () => (await site.quorate(config, "apply")).code === code,
      180_000,
    );
  for (const _ of [1, 2]) {
    await site.lab.cut(flapping);
    await applyEndsWith(3);
    await site.lab.heal(flapping);
    await applyEndsWith(0);
  }
  assert.match(
    await site.prints(config, 3, "maintain", other),
    /would depend on n\d, which has failed 2 times/,
  );
  await site.lab.cut(flapping);
  assert.ok(await site.note(leader, "after"), "writes continue at the next drop");
  await site.lab.heal(flapping);
  await applyEndsWith(0);
  // The host with the bad link can be taken out of service.
  await site.prints(config, 0, "maintain", flapping);
});
