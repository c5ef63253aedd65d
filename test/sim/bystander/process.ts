/**
 * One command of a simulated manager. The manager's own code composes its run, chooses its state directory, admits former hosts,
 * decides between a successor and a copy, and records the cluster. Only the hosts and the clock are simulated.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Chosen } from "../../../src/config/config.ts";
import type { SuccessionJudge } from "../../../src/engine/recovery/recovery_proposal.ts";
import type { ApplyResult } from "../../../src/engine/locks/run_lock.ts";
import { compose, type Composed, type Composition } from "../../../src/manager/compose.ts";
import { withFormerHosts } from "../../../src/manager/former_hosts/mod.ts";
import { inStateOfGoneHosts } from "../../../src/manager/former_hosts/gone_hosts.ts";
import { SuccessionOfCluster } from "../../../src/manager/former_hosts/succession.ts";
import { inOwnState, recordingCluster } from "../../../src/manager/own_cluster.ts";
import type { Store } from "../../../src/model/io/store.ts";
import { valuesOf } from "../../../src/sim/command_line.ts";
import type { Run } from "../../../src/sim/manager.ts";
import type { EngineWork } from "../../../src/sim/surroundings.ts";
import { Connections } from "./connections.ts";
import { OWN_CLIENTS } from "./monitor.ts";
import type { Scene } from "./scene.ts";
import type { ConfigFile, Site } from "./site.ts";

export class Process {
  readonly #connections: Connections;
  #resumeTime = (): void => {};

  /** `site` is the cluster that `file` describes. */
  constructor(readonly scene: Scene, readonly site: Site, readonly file: ConfigFile, readonly run: Run) {
    this.#connections = new Connections(scene, site, run, () => this.#resumeTime());
  }

  /** Mirrors `Manager.pass`, and for `recover` and `restore` also `confirmAndRun`. */
  async manage(args: readonly string[], work: EngineWork): Promise<ApplyResult> {
    const [command, , node = ""] = args;
    const root = this.scene.stateDirs.root(this.run.manager.name);
    const composed = compose([this.#chosen()], root, { fleet: this.#connections.fleetOf(this.file.nodes) });
    const request = command === "rebuild" ? { do: "rebuild", node } as const : undefined;
    const gone = valuesOf(args, "--gone");
    const [presumed] = this.#simulated(composed).runs(request).map((run) => inStateOfGoneHosts(run, gone));
    assert.ok(presumed?.origin);
    const wallMs = presumed.outside.clock.wall();
    if (command !== "recover" && command !== "restore") {
      const own = await this.#withFiles(() => inOwnState(presumed, true));
      return await this.#recording(await this.#withFiles(() => withFormerHosts(own)), wallMs, work);
    }

    const snapshot = command === "restore" ? { members: this.site.world.restored?.config } : undefined;
    const succession = new SuccessionOfCluster(presumed, presumed.origin, {
      gone,
      snapshot,
    });
    const judge: SuccessionJudge = {
      judge: (seen) => succession.judge(seen),
      goneNames: (voters, lineage) => succession.goneNames(voters, lineage),
      record: (lineage) => this.#withFiles(() => succession.record(lineage)),
    };
    return await this.#recording(await succession.inOwnState(), wallMs, (run) => work(run, judge));
  }

  async #recording(run: Composition, wallMs: number, work: EngineWork): Promise<ApplyResult> {
    let result: ApplyResult | undefined;
    const applying = async (observed: Composition): Promise<number> => {
      const { outside } = observed;
      // It may write real files.
      const beforeStoring: typeof outside.beforeStoring = (seen) => {
        const recorded = outside.beforeStoring?.(seen) ?? Promise.resolve();
        this.site.world.time.hold(recorded);
        return recorded;
      };
      result = await work({ ...observed, outside: { ...outside, beforeStoring } });
      this.#connections.judgeLocks();
      this.#holdTime();
      return 0;
    };
    await recordingCluster(applying, wallMs, assert.fail)(run, () => {}).finally(() => this.#resumeTime());
    return result ?? assert.fail();
  }

  /**
   * Runs `work`, which uses real files. The simulated clock is paused until `work` finishes or begins to wait for a
   * simulated host.
   */
  #withFiles<T>(work: () => Promise<T>): Promise<T> {
    this.#holdTime();
    return work().finally(() => this.#resumeTime());
  }

  #holdTime(): void {
    this.site.world.time.hold(new Promise<void>((resolve) => this.#resumeTime = resolve));
  }

  /** The chosen service, with the policy and the version of the schedule. */
  #chosen(): Chosen {
    const { plugin, options } = this.scene.subject;
    const { service: name, policy, version } = this.run.history.target;
    const nodes = this.file.nodes.map((node) => ({ ...node, ssh: {} }));
    const members = this.file.members.flatMap((member) => nodes.find(({ name }) => name === member) ?? []);
    const service = { name, plugin, options, members, policy, ...version !== undefined && { version } };
    const other = this.scene.otherThan(this.site);
    const besides = other.manager === this.run.manager.name ? [other.path] : [];
    const path = this.scene.stateDirs.placeConfigs([this.file.path, ...besides]);
    return { config: { path, ssh: {}, nodes, services: [service] }, service };
  }

  #simulated(composed: Composed): Composed {
    return {
      ...composed,
      runs: (request) => composed.runs(request).map((run) => this.#onSimulatedHosts(run)),
    };
  }

  #onSimulatedHosts(run: Composition): Composition {
    const { origin, target, outside: { fleet, store: files } } = run;
    assert.ok(origin);
    const connections = this.#connections;
    const { stateDirs, succession } = this.scene;
    const simulated = this.run.outside(stateDirs.stateIn(origin.state.dir));
    const store: Store = {
      ...simulated.store,
      readMemory: files.readMemory,
      writeMemory(memory) {
        stateDirs.writeMemory(origin.state.dir, target.service, memory);
        return simulated.store.writeMemory(memory);
      },
    };
    return {
      ...run,
      service: this.scene.subject.fit?.(run.service, target) ?? run.service,
      origin: {
        ...origin,
        connect: (node) => connections.fleetOf([node]),
        compose: (...ingredients) => this.#simulated(origin.compose(...ingredients)),
      },
      outside: {
        ...simulated,
        store,
        fleet,
        checks: connections.checksOver(fleet, target.nodes),
        returns: connections.returnNotesOn(target.nodes),
        ...succession && { ownBackups: () => Promise.resolve(succession.ownBackups()) },
        publish: () => Promise.resolve(this.#publish()),
      },
    };
  }

  #publish(): undefined {
    const { site, file: { publishesTo } } = this;
    this.scene.succession?.published(site);
    if (publishesTo === site) return;
    site.world.violate(
      OWN_CLIENTS,
      `the clients of the ${publishesTo.name} cluster get the other cluster's addresses`,
    );
  }
}
