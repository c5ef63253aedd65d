/** The advice for lost hosts that no node can test (S19): remove them from the config, and run the command again. */
import assert from "node:assert/strict";
import { simulatedAdapters } from "../conformance/adapters/simulated.ts";
import { Simulator } from "../conformance/simulator.ts";

for (const adapter of simulatedAdapters.filter(({ lacks }) => lacks?.recover === undefined)) {
  Deno.test(`${adapter.name}: a recovery succeeds after the lost hosts have left the config`, async () => {
    const cluster = new Simulator(adapter, adapter.simulator.versions.at(-1));
    const exits = async (code: number, line: string): Promise<string> => {
      const result = await cluster.run(line.split(" "));
      assert.equal(result.code, code, result.text);
      return result.text;
    };
    await cluster.reset();
    cluster.configure(["n1", "n4", "n5"], {});
    await exits(0, "apply");
    for (const lost of cluster.hosts.splice(3)) await cluster.cause("poweredOff", lost);
    cluster.configure(["n1"], {});
    // Without their nodes, ZooKeeper's members have other names.
    const flags = (await exits(3, "recover simulated")).match(/(?<=add )--gone [\w.]+/g) ?? [];
    assert.equal(flags.length, 2);
    await exits(0, `recover simulated ${flags.join(" ")}`);
    await cluster.mustBe(["n1"]);
  });
}
