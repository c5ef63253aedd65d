/** Test helper: a manager with real files, whose production cluster has one scripted host. */
import assert from "node:assert/strict";
import { parseConfig } from "../../../src/config/read.ts";
import { viewOf } from "../../../src/engine/view/view.ts";
import { compose, type Composed, type Composition } from "../../../src/manager/compose.ts";
import { SuccessionOfCluster } from "../../../src/manager/former_hosts/succession.ts";
import { inOwnState, recordingCluster } from "../../../src/manager/own_cluster.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { empty, holds, place, recorded, view } from "../../unit/core_samples.ts";
import { machine } from "../../unit/machines/samples.ts";
import type { Fleet } from "../../../src/model/io/fleet.ts";
import type { NodeFacts, RecordedMember } from "../../../src/model/facts/node.ts";
import type { Lineage } from "../../../src/model/history/old_cluster.ts";

export const [PRODUCTION, STAGING] = ["192.0.2.1", "192.0.2.2"];

export const memberAt = (host: string): RecordedMember =>
  recorded(host, "n1", { peerUrls: [`http://${host}:2380`] });

/** The facts of a cluster's only member. Its host's address is also its id and its machine id. */
export function serving(clusterId: string, host: string, former: readonly string[] = []): Partial<NodeFacts> {
  const identity = { clusterId, memberId: host };
  return {
    ...holds(identity),
    process: "yes",
    machine: machine(host),
    latch: { ...identity, ...place, voters: ["n1"], former },
    view: view(host, { identity, leaderId: host, members: [memberAt(host)] }),
  };
}

export const stopped = (facts: Partial<NodeFacts>): Partial<NodeFacts> => ({
  ...facts,
  process: "no",
  view: undefined,
});

/** A manager with real files, whose checks return `hosts`. It connects to nothing. */
export class Site {
  readonly root = Deno.makeTempDirSync();
  readonly hosts: Record<string, Partial<NodeFacts>> = {
    [PRODUCTION]: serving("production", PRODUCTION),
    [STAGING]: empty,
  };

  /** Further keys of the service, each with a leading comma. */
  keys = "";

  runOf(path: string, host: string): Composition {
    const text =
      `{ version: 1, metrics: { textfile: ${this.root}/m.prom }, nodes: { n1: { host: ${host} } }, ` +
      `services: { kv: { plugin: etcd, members: [n1]${this.keys} } } }`;
    const config = parseConfig(text, path, configFormat).config ?? assert.fail();
    const services = config.services.map((service) => ({ config, service }));
    return this.#scripted(compose(services, this.root, { fleet: {} as Fleet })).runs()[0] ?? assert.fail();
  }

  /** Records the cluster as `apply` does. `meanwhile` happens after the choice of the state directory. */
  async apply(path: string, host: string, meanwhile = (): unknown => undefined): Promise<void> {
    const run = await inOwnState(this.runOf(path, host), true);
    meanwhile();
    const check = async (observed: Composition): Promise<number> => {
      observed.outside.onObserved?.(await viewOf(observed).observe());
      return 0;
    };
    await recordingCluster(check, 0, assert.fail)(run, () => {});
  }

  /** Judges and records a restore on staging, from a snapshot that was taken on `takenOn`. */
  async restore(path: string, takenOn: string, gone: readonly string[] = [], file = ""): Promise<Lineage> {
    const run = this.runOf(path, STAGING);
    const succession = new SuccessionOfCluster(run, run.origin ?? assert.fail(), {
      gone,
      snapshot: { members: [memberAt(takenOn)], source: { file, ageMs: 0 } },
    });
    const lineage = await succession.judge(await viewOf(run).observe());
    assert.ok("kind" in lineage);
    await succession.record(lineage);
    return lineage;
  }

  #scripted(composed: Composed): Composed {
    const scripted = ({ origin = assert.fail(), outside, ...run }: Composition): Composition => ({
      ...run,
      origin: { ...origin, compose: (...ingredients) => this.#scripted(origin.compose(...ingredients)) },
      outside: {
        ...outside,
        checks: {
          ...outside.checks,
          check: (_, { name, host }) => Promise.resolve({ ...sampleNode(name), ...this.hosts[host] }),
          paths: (_, { paths }) => Promise.resolve({ blocked: [], closed: paths, untested: [], outside: [] }),
        },
      },
    });
    return { ...composed, runs: () => composed.runs().map(scripted) };
  }
}

/** `first` runs before production is recorded, so a cluster that it records gets the state directory itself. */
export function besideProduction(
  title: string,
  test: (site: Site) => void | Promise<void>,
  first?: (site: Site) => Promise<void>,
): void {
  Deno.test(title, async () => {
    const site = new Site();
    try {
      await first?.(site);
      await site.apply("/production.yaml", PRODUCTION);
      await test(site);
    } finally {
      await Deno.remove(site.root, { recursive: true });
    }
  });
}
