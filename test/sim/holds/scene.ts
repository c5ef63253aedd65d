/** A simulated etcd cluster under one hold, and an operator at the command line. */
import assert from "node:assert/strict";
import { stringify } from "yaml";
import { etcd, etcdPlaybook } from "../../../plugins/etcd/mod.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { bind, configFormat } from "../../../src/manager/registry.ts";
import { runCommand } from "../../../src/sim/command_line.ts";
import type { Outside } from "../../../src/engine/outside.ts";
import { withHooks } from "../../../src/playbook/dsl/hooks.ts";
import type { Cases } from "../../../src/playbook/dsl/playbook.ts";
import { Random } from "../../../src/sim/random.ts";
import { exited } from "../../../src/sim/session.ts";
import { World } from "../../../src/sim/world.ts";
import { ManagementNode, type Output, subjectOf } from "../agreement/command_line.ts";
import { applyIn, finished, newRun } from "../runs.ts";
import { etcdOptions } from "../subject.ts";
import { VETO } from "../veto.ts";

export interface Hold {
  readonly policy?: object;
  readonly hasVeto?: true;
  readonly hasStatedPause?: true;
  readonly inMaintenance?: string;
}

/** By the heading of their column. */
export const holds: Readonly<Record<string, Hold>> = {
  "`paused`": { policy: { paused: true } },
  "`--pause`": { hasStatedPause: true },
  "`readOnly`": { policy: { readOnly: "a test" } },
  "`allow: []`": { policy: { allow: [] } },
  // The simulated time begins on a Tuesday.
  "closed `window`": { policy: { window: "Sun 02:00-05:00" } },
  "`upgrade.pause`": { policy: { upgrade: { pause: "after-first" } } },
  "`notNow`": { hasVeto: true },
  "maintenance": { inMaintenance: "n5" },
};

/** The keys of the service that differ from the first config. */
interface Keys {
  readonly members?: readonly string[];
  readonly version?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly policy?: object;
}

export const SERVICE = "store";
export const VERSION = "3.5.33";

/** The simulated hosts run only checks and steps, so this answers the questions of `reboot`. */
const withBootIds = (world: World, outside: Outside): Outside => ({
  ...outside,
  fleet: {
    ...outside.fleet,
    async run(node, script, options) {
      const question = script.trimEnd().split("\n").at(-1) ?? "";
      const { up, boots } = world.host(node);
      if (!up || !question.startsWith("quorate_boot_id")) {
        return await outside.fleet.run(node, script, options);
      }
      return exited(0, question.includes("echo yes") ? `${boots}\nyes\n` : `${boots}\n`);
    },
  },
});

export class Scene implements Disposable {
  readonly world: World;
  /** With five members, the quorum permits the stop of a second one during a maintenance. */
  readonly members: readonly string[];
  readonly #node: ManagementNode;
  /** The output of all commands since the hold has begun. */
  text = "";

  static async under(hold: Hold): Promise<Scene> {
    const scene = new Scene(hold);
    await scene.#build();
    return scene;
  }

  private constructor(readonly hold: Hold) {
    const random = new Random(1);
    this.members = ["n1", "n2", "n3", ...hold.inMaintenance ? ["n4", "n5"] : []];
    const config = this.#configWith({});
    const subject = subjectOf(config);
    const { target, model, service } = subject;
    const world = this.world = new World(random.fork(), target.nodes, model, VERSION, service.dataDir);
    this.#node = new ManagementNode(world, random, subject, config, (outside) => withBootIds(world, outside));
  }

  async #build(): Promise<void> {
    const { world, hold: { inMaintenance } } = this;
    const { subject, manager, random } = this.#node;
    world.cluster.form(subject.target.desired);
    await world.settle(5_000);
    world.write();
    const adoption = applyIn(newRun(world, manager, random.fork(), subject.target), subject);
    assert.equal(await finished(world, adoption), "converged");
    this.edit({});
    if (this.hold.hasStatedPause) {
      const { code } = await this.#run("maintain", SERVICE, "--pause", "--for", "24h", "--reason", "a test");
      assert.equal(code, 0, this.text);
    }
    if (inMaintenance) assert.equal((await this.#run("maintain", inMaintenance)).code, 0, this.text);
  }

  #configWith({ members = this.members, version, env = {}, policy }: Keys): string {
    const nodes = [...this.members, "n9"];
    const { archives } = etcdOptions;
    const keys = { plugin: "etcd", members, version, existing: true, options: { env, archives }, policy };
    return stringify({
      version: 1,
      nodes: Object.fromEntries(nodes.map((name, at) => [name, { host: `192.0.2.${at + 1}` }])),
      services: { [SERVICE]: keys },
    }) + "# end\n";
  }

  /** Saves the config with the hold and these keys. */
  edit(keys: Keys): void {
    const node = this.#node;
    node.config = this.#configWith({ ...keys, policy: { ...keys.policy, ...this.hold.policy } });
    node.saveConfig();
    const subject = node.subject = subjectOf(node.config);
    if (!this.hold.hasVeto) return;
    const playbook = withHooks(etcdPlaybook, { beforeChange: () => [VETO] }) as Cases<unknown>;
    const options = { ...etcdOptions, env: keys.env ?? {} };
    const service = etcd.bind({ name: SERVICE, options, nodes: subject.target.nodes }, playbook);
    node.subject = { ...subject, service };
  }

  /** Runs a command, and returns the changes and steps that it has finished, such as `add n9` and `step start:n9`. */
  async quorate(...args: readonly string[]): Promise<readonly string[]> {
    const { events } = await this.#run(...args);
    return events.flatMap((event) => {
      if (event.event === "stepDone") return [`step ${event.step.id}`];
      return event.event === "changeDone" ? [`${event.case} ${event.subject}`] : [];
    });
  }

  /** Whether `recover` creates a new cluster. The command line would wait on the real clock, so this calls the engine. */
  async recovers(gone: readonly string[]): Promise<boolean> {
    const { config: text, subject: { service }, manager, random } = this.#node;
    const { config } = parseConfig(text, "quorate.yaml", configFormat);
    assert.ok(config?.services[0]);
    const { target } = bind(config, config.services[0]);
    const run = newRun(this.world, manager, random.fork(), this.#node.subject.target);
    run.history.gone = gone;
    const args = ["recover", SERVICE, ...gone.flatMap((name) => ["--gone", name])];
    let hasRecovered = false;
    await this.world.settle(120_000);
    await finished(
      this.world,
      runCommand({ service, target, outside: run.outside() }, args, (event) => {
        run.follow(event);
        hasRecovered ||= event.event === "changeDone" && event.case === "recover";
      }),
    );
    return hasRecovered;
  }

  /** The id of the plan of all changes. */
  async planId(): Promise<string | undefined> {
    const { text } = await this.#run("plan", SERVICE, "--allow", "all");
    return /--plan (\w{12})/.exec(text)?.[1];
  }

  async #run(...args: readonly string[]): Promise<Output> {
    await this.world.settle(120_000);
    this.world.write();
    const output = await this.#node.quorate(...args);
    this.text += `$ quorate ${args.join(" ")}\n${output.text}`;
    return output;
  }

  [Symbol.dispose](): void {
    this.#node[Symbol.dispose]();
  }
}
