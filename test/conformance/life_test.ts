/**
 * The lifecycle tests of the release gate. `--job=NAME` selects one, and `--only=KEY,…` some of its
 * scenarios.
 */
import { keyOf } from "../../src/authoring/conformance/scenarios.ts";
import { Bystander } from "../lab/bystander.ts";
import { chosenJobs, furtherTest, option } from "../lab/scope.ts";
import { lives } from "./lives.ts";
import { RealHosts } from "./real_hosts.ts";
import { scenariosOf } from "./scenarios.ts";
import { Suite } from "./scene.ts";

for (const [, { adapter, plays, own }] of chosenJobs(lives)) {
  furtherTest(`${adapter.name} goes through its life beside a bystander`, async (test) => {
    const shared = scenariosOf(adapter, "hosts", plays.split(/\s+/));
    await using site = await adapter.up(4);
    const bystander = await Bystander.beside(site);
    const suite = new Suite(adapter, new RealHosts(site, adapter, false));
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
