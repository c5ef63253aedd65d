/**
 * The connections of one command to the hosts of both clusters. As with SSH, the address decides which host a node of the config
 * is, and not its name.
 *
 * @module
 */
import type { Checks } from "../../../src/engine/view/node_checks.ts";
import type { PathQuery, PathResult } from "../../../src/engine/probes/port_probe.ts";
import type { Outside, ReturnNotes } from "../../../src/engine/outside.ts";
import type { About, Fleet, Reply, Session } from "../../../src/model/io/fleet.ts";
import type { HostNode, NodeFacts } from "../../../src/model/facts/node.ts";
import { unreached } from "../../../src/node/parse.ts";
import type { Service } from "../../../src/playbook/contract/plugin.ts";
import type { Host } from "../../../src/sim/host.ts";
import { Run } from "../../../src/sim/manager.ts";
import { exited, unreachable } from "../../../src/sim/session.ts";
import { NO_FOREIGN_LOCK, ONLY_OWN_HOSTS, UNCHANGED } from "./monitor.ts";
import type { Scene } from "./scene.ts";
import { machineIdOn, type Site } from "./site.ts";

const CONNECT_MS = 3_000;
/** Stands for the script of a node check. The simulator then reads the facts without a shell. */
const CHECK = "check";

/** A host, and this command's simulated process in the world of that host. */
interface Place {
  readonly site: Site;
  readonly host: Host;
  readonly run: Run;
  readonly outside: Outside;
}

export class Connections {
  readonly #ends: readonly Omit<Place, "host">[];
  #foreignLock: Place | undefined;

  /** `site`: the cluster that the config describes. `onWait` is called whenever the command begins to wait for a host. */
  constructor(readonly scene: Scene, readonly site: Site, readonly run: Run, readonly onWait: () => void) {
    const other = scene.otherThan(site);
    const abroad = new Run(
      other.world,
      run.manager,
      run.random.fork(),
      run.id,
      run.history.target,
      () => true,
    );
    run.death.then(() => abroad.kill());
    this.#ends = [{ site, run, outside: run.outside() }, {
      site: other,
      run: abroad,
      outside: abroad.outside(),
    }];
  }

  #placeAt(address: string | undefined): Place | undefined {
    return this.#ends.flatMap((end) => {
      const host = [...end.site.world.hosts.values()].find(({ node }) => node.address === address);
      return host === undefined ? [] : [{ ...end, host }];
    })[0];
  }

  #placeOf(nodes: readonly HostNode[], name: string): Place | undefined {
    return this.#placeAt(nodes.find((node) => node.name === name)?.host);
  }

  async #timeOut(name: string): Promise<Reply> {
    await this.run.move(this.site.world.time.sleep(CONNECT_MS));
    return unreachable(name, "timed out");
  }

  fleetOf(nodes: readonly HostNode[]): Fleet {
    const reach = (name: string): Place | undefined => {
      this.onWait();
      return this.#placeOf(nodes, name);
    };
    return {
      run: async (name, script, options) => {
        const place = reach(name);
        if (place === undefined) return await this.#timeOut(name);
        if (script === CHECK) return exited(0);
        if (script.includes("look_machine_id")) return await this.#identify(place);
        return this.#forbid(place, options.about) ??
          await place.outside.fleet.run(place.host.name, script, options);
      },
      lock: async (name, path) => {
        const place = reach(name);
        if (place === undefined) return { kind: "failed", reply: await this.#timeOut(name) };
        const reply = await place.outside.fleet.lock(place.host.name, path);
        if (reply.kind !== "held") return reply;
        const isListed = nodes.some((node) => node.name === name && node.former === undefined);
        const isGivenUp = this.scene.succession?.mayFence(place.host);
        if (place.site !== this.site && !isListed && !isGivenUp) this.#foreignLock = place;
        return { kind: "held", session: this.#watched(place, name, reply.session) };
      },
      fetch: async (name, ...rest) => {
        const place = reach(name);
        return await (place?.outside.fleet.fetch(place.host.name, ...rest) ?? this.#timeOut(name));
      },
      close: () => Promise.resolve(),
    };
  }

  /** The answer to the script with which a manager identifies a former host. */
  async #identify({ host, run }: Place): Promise<Reply> {
    if (!await run.move(run.way(run.manager.name, host.name, CONNECT_MS))) {
      return unreachable(host.name, "timed out");
    }
    const latch = [...host.marks.get("latch") ?? []].map(([key, value]) => `${key}=${value}\n`);
    return exited(latch.length === 0 ? 1 : 0, [`machine=${machineIdOn(host)}\n`, ...latch].join(""));
  }

  #watched(place: Place, node: string, session: Session): Session {
    return {
      node,
      found: session.found,
      get held(): boolean {
        return session.held;
      },
      run: async (script, options) =>
        this.#forbid(place, options.about) ?? await this.#judged(place, () => session.run(script, options)),
      alive: (withinMs) => session.alive(withinMs),
      close: () => session.close(),
    };
  }

  /** Runs a step. The invariants of the other site protect its cluster's quorum, so they rest once that is given up. */
  async #judged({ site, site: { world }, host }: Place, step: () => Promise<Reply>): Promise<Reply> {
    if (site === this.site || !this.scene.succession?.mayFence(host)) return await step();
    const { violate } = world;
    world.violate = () => {};
    return await step().finally(() => world.violate = violate);
  }

  /** Checks a step against the invariants. If it violates one, it is not run, and the result is its reply. */
  #forbid(place: Place, about: About | undefined): Reply | undefined {
    if (about === undefined || about.effect.does === "nothing") return undefined;
    if (this.scene.succession?.mayFence(place.host)) return undefined;
    if (place.site === this.site && this.scene.monitor?.site !== this.site) return undefined;
    this.#violate(place.site === this.site ? UNCHANGED : ONLY_OWN_HOSTS, `the step ${about.step}`, place);
    return unreachable(place.host.name, "an invariant is violated");
  }

  /**
   * Reports a lock on a foreign host. This happens after the run, so that a harmful step under that lock is
   * reported first.
   */
  judgeLocks(): void {
    if (this.#foreignLock !== undefined) this.#violate(NO_FOREIGN_LOCK, "a lock", this.#foreignLock);
  }

  #violate(invariant: string, what: string, { site, host }: Place): void {
    const story =
      `${what} for the ${this.site.name} cluster reaches ${host.name} of the ${site.name} cluster`;
    this.site.world.violate(invariant, story);
  }

  /** `fleet` has the manager's own guards for former hosts, which each check must pass. */
  checksOver(fleet: Fleet, nodes: readonly HostNode[]): Checks {
    const { checks } = this.run.outside();
    const isOwn = ({ host }: HostNode): boolean => this.#placeAt(host)?.site === this.site;
    return {
      check: (service, node) => this.#check(fleet, service, node),
      late: checks.late,
      peers: (service, members, from, maxAgeMs) =>
        checks.peers(service, members, from.filter(isOwn), maxAgeMs),
      survey: async (service, node, silent) => {
        const place = this.#placeAt(node.host);
        const near = silent.filter(({ host }) => this.#placeAt(host)?.site === place?.site);
        return await place?.outside.checks.survey(service, place.host.node, near);
      },
      fingerprints: async (service, node, seen) => {
        const place = this.#placeAt(node.host);
        return await place?.outside.checks.fingerprints(service, place.host.node, seen) ?? [];
      },
      paths: (service, query) => this.#paths(checks, nodes, service, query),
    };
  }

  async #check(fleet: Fleet, service: Service, node: HostNode): Promise<NodeFacts> {
    const reply = await fleet.run(node.name, CHECK, { timeoutMs: CONNECT_MS });
    const place = this.#placeAt(node.host);
    if (reply.kind !== "exited" || place === undefined) return unreached(node, reply);
    const facts = await place.outside.checks.check(service, place.host.node);
    // The process id shows the manager whether two addresses lead to one host.
    const mainPid = facts.unit.mainPid && Number(place.host.node.address.replaceAll(".", ""));
    return { ...facts, node: node.name, unit: { ...facts.unit, mainPid } };
  }

  /**
   * Tests network paths. The command's own world tests the paths between its hosts. Any other path is open if
   * it leads to a running member.
   */
  async #paths(
    own: Checks,
    nodes: readonly HostNode[],
    service: Service,
    query: PathQuery,
  ): Promise<PathResult> {
    const isInside = ({ from, address }: PathQuery["paths"][number]): boolean =>
      this.#placeOf(nodes, from)?.site === this.site && this.#placeAt(address)?.site === this.site;
    const inside = await own.paths(service, { ...query, paths: query.paths.filter(isInside) });
    const blocked = query.paths.filter((path) => !isInside(path)).filter(({ from, address }) => {
      const [source, target] = [this.#placeOf(nodes, from), this.#placeAt(address)];
      return target?.host.peer === undefined || !(this.scene.isRouted || source?.site === target.site);
    });
    return {
      ...inside,
      blocked: [...inside.blocked, ...blocked.map((path) => ({ ...path, why: "timed out" }))],
    };
  }

  returnNotesOn(nodes: readonly HostNode[]): ReturnNotes {
    return {
      write: async (on, node) => {
        const place = this.#placeOf(nodes, on);
        return await place?.outside.returns?.write(place.host.name, node) ?? false;
      },
      ageMs: async (on, node) => {
        const place = this.#placeOf(nodes, on);
        return await place?.outside.returns?.ageMs(place.host.name, node);
      },
    };
  }
}
