/**
 * The lifecycle tests of the release gate. `--job=NAME` selects one, and `--only=KEY,…` some of its
 * scenarios.
 */
import { keyOf } from "../../src/authoring/conformance/scenarios.ts";
import { Bystander } from "../lab/bystander.ts";
import { THREE } from "../lab/managed.ts";
import type { Manual } from "../lab/manuals/manual.ts";
import { chosenJobs, furtherTest, option } from "../lab/scope.ts";
import type { Adapter } from "./adapter.ts";
import { lives } from "./lives.ts";
import { RealHosts } from "./real_hosts.ts";
import { scenariosOf } from "./scenarios.ts";
import { Suite } from "./scene.ts";

/** After a failed scenario, the next one gets a cluster that is again built by hand. */
class AdoptedHosts extends RealHosts {
  constructor(readonly manual: Manual, adapter: Adapter) {
    super(manual.site, adapter, false);
  }

  override async reset(): Promise<void> {
    await super.reset();
    await this.manual.adopt(THREE);
  }
}

for (const [, { adapter, up, plays, own }] of chosenJobs(lives)) {
  furtherTest(`${adapter.name} goes through its life beside a bystander`, async (test) => {
    const shared = scenariosOf(adapter, "hosts", plays.split(/\s+/));
    await using manual = await up(`life${Deno.pid}`, 4);
    const [bystander] = await Promise.all([Bystander.beside(manual.site), manual.adopt(THREE)]);
    const suite = new Suite(adapter, new AdoptedHosts(manual, adapter));
    for (const [name, scenario] of Object.entries({ ...shared, ...own })) {
      if (option("only")?.split(",").includes(keyOf(name)) === false) continue;
      await test.step(name, async () => {
        await suite.playOne(scenario);
        await bystander.mustBeUnchanged();
      });
    }
    await suite.finish();
    await bystander.mustBeSteady();
  });
}
