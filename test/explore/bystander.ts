/**
 * A scenario's second cluster, with one member. Its service and its node have names that the tested cluster also uses.
 *
 * @module
 */
import { AssertionError } from "node:assert";
import type { Lab } from "../hosts/mod.ts";
import { sh } from "../hosts/process.ts";
import { recordBystander } from "../lab/bystander.ts";
import { Monitors } from "../lab/ceph_kit.ts";
import { clone, countConnections } from "../lab/copies/kit.ts";
import { Controllers } from "../lab/kafka_kit.ts";
import { Site } from "../lab/kit.ts";
import { editConfig, type Managed, THREE } from "../lab/managed.ts";
import { Ensemble } from "../lab/zookeeper_kit.ts";
import { Violation } from "./findings.ts";
import { DATA as KAFKA_DATA, PROPERTIES } from "./kafka_set_ups.ts";
import { endOf, Manager, type RunEnd } from "./manager.ts";
import type { Stage } from "./stage.ts";
import type { SecondCluster } from "./types.ts";
import { eventually } from "./witness.ts";
import { AUTH } from "./zookeeper_set_ups.ts";

const HOST = "n9";
const MORE_SETTINGS = ["/etc/zookeeper", AUTH];

/** Lists what a changing command leaves behind, even if it was undone: change times, and reloads of systemd. */
const TRACES =
  `find /etc /var/lib/quorate -xdev ! -path /etc/hosts -newerct "$(stat -c %z /etc/hostname)" -printf '%p %C@\\n'
  systemctl show -p UnitsLoadTimestampMonotonic`;

/** A view of the lab with only the bystander's host, under the name of its node. */
function renamed(lab: Lab, node: string): Lab {
  return new Proxy(lab, {
    get(_, key: string | symbol): unknown {
      const value = key === "hosts" ? [{ name: node, address: lab.address(HOST) }] : Reflect.get(lab, key);
      if (typeof value !== "function") return value;
      return (...args: readonly unknown[]): unknown => value(...args.map((arg) => arg === node ? HOST : arg));
    },
  });
}

/** The service's test kit. A clone has the paths of the tested cluster, and an unrelated cluster has Quorate's defaults. */
function siteOn(lab: Lab, { cluster, scenario }: Stage): Managed {
  const isClone = scenario.bystander === "clone";
  const kits: Readonly<Record<string, () => Managed>> = {
    "etcd": () => new Site(lab, { hosts: 1 }),
    "zookeeper": () => new Ensemble(lab, "dynamic", {}),
    "ceph-mon": () => new Monitors(lab),
    "kafka-kraft": () => new Controllers(lab, isClone ? { data: KAFKA_DATA } : {}),
  };
  const site = kits[scenario.service]?.();
  if (site === undefined) throw new TypeError(`There is no bystander for ${scenario.service}`);
  const paths = { unit: cluster.unit("n1"), data: cluster.dataDirs("n1")[0], properties: PROPERTIES };
  Object.assign(site, { service: cluster.name, files: TRACES }, isClone ? paths : {});
  return site;
}

export class Bystander implements SecondCluster {
  readonly address: string;
  readonly savedState: string;
  readonly #config: string;
  readonly #state: string;
  /** Keeps the bystander's runs out of the checks of the tested cluster. */
  readonly #manager: Manager;
  #mustBeUnchanged: (() => Promise<void>) | undefined;

  private constructor(readonly stage: Stage, readonly site: Managed, readonly node: string) {
    const { lab, manager, scenario } = stage;
    this.address = site.address(node);
    this.savedState = `${lab.dir}/state-saved`;
    this.#config = `${lab.dir}/bystander.yaml`;
    this.#state = scenario.manager === "shared" ? manager.state : `${lab.dir}/state-bystander`;
    this.#manager = new Manager(
      lab,
      manager.program,
      site.service,
      (line) => stage.log(`bystander: ${line}`),
    );
  }

  /** Boots one more host, on which Quorate forms the second cluster. */
  static async beside(stage: Stage): Promise<Bystander> {
    const node = stage.host("follower");
    const site = siteOn(renamed(await stage.lab.addApart(HOST, { disks: [] }), node), stage);
    const bystander = new Bystander(stage, site, node);
    await (stage.scenario.bystander === "clone" ? bystander.#recoverClone() : bystander.#bootstrap());
    await sh('cp -a "$1" "$2"', [bystander.#state, bystander.savedState]);
    bystander.#mustBeUnchanged = await recordBystander(site, node);
    return bystander;
  }

  async #run(...args: readonly string[]): Promise<RunEnd> {
    return endOf(await this.#manager.run(...args, "-c", this.#config, "--state", this.#state, "-o", "json"));
  }

  async #applyUntilSteady(): Promise<void> {
    let last: RunEnd | undefined;
    const isSteady = async (): Promise<boolean> => (last = await this.#run("apply")).outcome === "steady";
    if (await eventually(isSteady, this.stage.patience(60))) return;
    throw new Violation("request", `the bystander's own config is not steady: ${last?.text}`);
  }

  async #bootstrap(): Promise<void> {
    await Deno.rename(this.site.config([this.node]), this.#config);
    await this.#applyUntilSteady();
  }

  /** Recovers a clone of one member with a copy of the config. Meanwhile, the tested cluster is the one that must not change. */
  async #recoverClone(): Promise<void> {
    const { stage, node } = this;
    const original = siteOn(stage.lab, stage);
    await stage.manager.stopWatch();
    await clone(original, node, HOST, MORE_SETTINGS);
    await Deno.copyFile(stage.manager.config, this.#config);
    editConfig(this.#config, (service, config) => {
      config.nodes = { [node]: { host: this.address } };
      service.members = [node];
      delete service.spares;
      delete config.alerts;
      if (original instanceof Controllers) service.options.unofficialRecovery = true;
    });
    const before = await original.revisions();
    const { outcome, text } = await this.#run("recover", original.service, "--yes-lose-writes");
    // `recover` itself may test the ports of the original from the clone.
    const countedConnections = await countConnections(original, [HOST], THREE);
    if (outcome === "converged") await this.#applyUntilSteady();
    const after = await original.revisions();
    if (after !== before) {
      throw new Violation("bystander", `the original has changed: ${difference(before, after)}`);
    }
    if (outcome !== "converged") throw new Violation("request", `the clone was not recovered: ${text}`);
    if (await countedConnections() > 0) throw new Violation("bystander", "the copy connects to its original");
    await stage.runOnce();
  }

  async bootImage(host: string): Promise<void> {
    const { lab } = this.stage;
    await lab.addApart(host, { disks: [] });
    await clone(this.site, this.node, host, MORE_SETTINGS);
    await lab.reboot(host);
  }

  async isUnchanged(): Promise<void> {
    let failure: unknown;
    const holds = async (): Promise<boolean> =>
      (failure = await this.#mustBeUnchanged?.().catch((error) => error)) === undefined;
    if (await eventually(holds, this.stage.patience(5))) return this.stage.log("bystander: unchanged");
    const text = failure instanceof AssertionError && typeof failure.actual === "string"
      ? `has changed: ${difference(`${failure.expected}`, failure.actual)}`
      : `does not serve as before: ${failure}`;
    throw new Violation("bystander", `the bystander ${text}`);
  }

  async isSteady(): Promise<void> {
    const earlier = this.#manager.events().length;
    await this.#applyUntilSteady();
    const started = this.#manager.events().slice(earlier).find((event) => event.event === "stepStarted");
    if (started !== undefined) {
      throw new Violation("bystander", `the bystander's own apply ran ${started.step.id}`);
    }
  }
}

/** The lines that only one of the texts has. */
const difference = (before: string, after: string): string =>
  [...new Set(before.split("\n")).symmetricDifference(new Set(after.split("\n")))].join("; ");
