/**
 * A second cluster beside the one under test, as staging is beside production. It has the same service name and the same
 * manager, with one state directory. No config of the test names its host, so nothing there may change.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Lab, until } from "../hosts/mod.ts";
import { Monitors } from "./ceph_kit.ts";
import { Controllers } from "./kafka_kit.ts";
import { Site } from "./kit.ts";
import { type Managed, mustExit, type Ran, runTool } from "./managed.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const HOST = "n9";
const KEY = "bystander";

function sameService(site: Managed, lab: Lab): Managed {
  if (site instanceof Site) return new Site(lab, { hosts: 1 });
  if (site instanceof Ensemble) return new Ensemble(lab, "dynamic", {});
  if (site instanceof Monitors) return new Monitors(lab);
  if (site instanceof Controllers) return new Controllers(lab);
  throw new TypeError(`There is no bystander for ${site.service}`);
}

/** Writes a key to a cluster of one member. Returns a check that it still serves, with the same member, process, files and data. */
export async function recordBystander(site: Managed, host: string): Promise<() => Promise<void>> {
  await until("the bystander acknowledges a write", () => site.note(host, KEY));
  const fingerprint = async (): Promise<string> => {
    // Kafka's driver writes a new key with each read.
    const keys = [...await site.noted(host)].filter((key) => !(site instanceof Controllers) || key === KEY);
    return [await site.memberId(host), await site.revisions(), ...keys].join("\n");
  };
  const before = await fingerprint();
  return async () => {
    await site.mustBe(host);
    assert.equal(await fingerprint(), before, "the bystander has changed");
  };
}

export class Bystander {
  readonly #config: string;
  #check: (() => Promise<void>) | undefined;
  /** The state directory of its latest `apply`. */
  #state: string;

  private constructor(readonly site: Managed, readonly tested: Managed) {
    // A manager that remembers a cluster of this name forms no second one (S1).
    this.#state = `${site.lab.dir}/state-bystander`;
    const options = site instanceof Controllers ? { ids: { [HOST]: "3009" } } : {};
    this.#config = site.config([HOST], { options });
  }

  /** Boots one more host, on which Quorate forms a cluster of one member. */
  static async beside(tested: Managed): Promise<Bystander> {
    const bystander = new Bystander(sameService(tested, await tested.lab.addApart(HOST)), tested);
    mustExit(await bystander.#apply(), 0, "the bystander's apply");
    bystander.#check = await recordBystander(bystander.site, HOST);
    return bystander;
  }

  #apply(): Promise<Ran> {
    return runTool(this.site.lab, ["apply", "-c", this.#config, "--state", this.#state]);
  }

  /** It serves, with the same member, process, files and data. If the tested cluster has a new manager, that one also gets its config. */
  async mustBeUnchanged(): Promise<void> {
    if (this.#state !== this.tested.state) {
      this.#state = this.tested.state;
      mustExit(await this.#apply(), 0, "the bystander's apply");
    }
    await this.#check?.();
  }

  /** Its own config still applies without a change. */
  async mustBeSteady(): Promise<void> {
    await this.mustBeUnchanged();
    assert.deepEqual(await this.#apply(), { code: 0, out: "", err: "" }, "the bystander's apply");
  }
}
