/** Helpers for tests of static ensembles: recorded members, running lists, refusals and commands. */
import assert from "node:assert/strict";
import { zookeeperForbids } from "../../../plugins/zookeeper/forbids.ts";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import type { ZooKeeperOptions } from "../../../plugins/zookeeper/options.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Member, Observation, Target } from "../../../src/model/facts/observation.ts";
import { sampleCluster } from "../../../src/plan/sample.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { recount } from "../../../src/playbook/projection.ts";
import { target as targetOf } from "../core_samples.ts";
import { nodes, options as dynamic } from "./options.ts";
import type { ZooKeeperDetails } from "../../../plugins/zookeeper/details.ts";

export const options = { ...dynamic, membership: "static" } as const;
export const target: Target = { ...targetOf("n1 n2 n3"), service: "kv", nodes, desired: nodes };
export const at = (id: number): string => `${id}=10.90.132.1${id}:2888:3888`;
export const list = (...ids: readonly number[]): string => ids.map(at).join(" ");

/**
 * Returns an observation of the servers `ids`, each on the node with the same number. All run with the list
 * `running`.
 */
export function seenOf(ids: readonly number[], running = list(...ids)): Observation {
  const seen = sampleCluster(target, nodes.slice(0, ids.length));
  const members = ids.map((id, index): Member => {
    const like = seen.members[index];
    assert.ok(like);
    const address = `10.90.132.1${id}`;
    return {
      ...like,
      id: `${id}`,
      node: `n${id}`,
      leader: index === 0,
      peerUrls: [`${address}:2888:3888`],
      clientUrls: [`${address}:2181`],
    };
  });
  const details: ZooKeeperDetails = {
    highest: "4",
    counts: "",
    listVersion: "7",
    running,
    written: running,
    servers: list(...ids),
  };
  const facts = Object.entries(seen.nodes).map(([name, f]): [string, NodeFacts] => {
    const id = name.slice(1);
    return [
      name,
      members.some((m) => m.node === name)
        ? {
          ...f,
          settings: {},
          details,
          view: undefined,
          process: "yes",
          latch: typeof f.latch === "object" ? { ...f.latch, memberId: id } : f.latch,
          data: { ...f.data, state: "present", identity: { clusterId: seen.clusterId ?? "", memberId: id } },
        }
        : {
          ...f,
          view: undefined,
          process: "no",
          latch: "none",
          data: { state: "empty", identity: "none", place: undefined },
        },
    ];
  });
  return recount({ ...seen, members, nodes: Object.fromEntries(facts) });
}
export const withNode = (seen: Observation, name: string, more: Partial<NodeFacts>): Observation => {
  const f = seen.nodes[name];
  assert.ok(f);
  return { ...seen, nodes: { ...seen.nodes, [name]: { ...f, ...more } } };
};
export const withNodes = (seen: Observation, more: (name: string) => Partial<NodeFacts>): Observation =>
  Object.keys(seen.nodes).reduce((all, name) => withNode(all, name, more(name)), seen);
export const setting = (
  seen: Observation,
  name: string,
  more: Readonly<Record<string, string>>,
): Observation => withNode(seen, name, { settings: { ...seen.nodes[name]?.settings, ...more } });
export const detail = (seen: Observation, name: string, more: ZooKeeperDetails): Observation =>
  withNode(seen, name, {
    settings: seen.nodes[name]?.settings ?? {},
    details: { ...seen.nodes[name]?.details, ...more },
  });
export const unwell = (seen: Observation, id: string): Observation =>
  recount({ ...seen, members: seen.members.map((m) => m.id === id ? { ...m, health: "unhealthy" } : m) });

export const node = (name: string) => nodes.find((n) => n.name === name) ?? assert.fail(name);
export const memberOf = (seen: Observation, id: number) =>
  seen.members.find((m) => m.id === `${id}`) ?? assert.fail();
export const add = (name: string): Change => ({ case: "add", node: node(name) });
export const remove = (seen: Observation, id: number): Change => ({
  case: "remove",
  member: memberOf(seen, id),
  node: node(`n${id}`),
});
export const replace = (seen: Observation, id: number, by: string, dead: boolean): Change => ({
  case: "replace",
  member: memberOf(seen, id),
  oldNode: node(`n${id}`),
  node: node(by),
  dead,
});
/** Returns the rule and the reason that refuse the change, such as "S7: stillCounted node=n4". */
export const why = (change: Change, seen: Observation): string | undefined => {
  const stop = zookeeperForbids(options, nodes, change, seen);
  if (stop === undefined) return undefined;
  const { kind, ...about } = stop.reason ?? { kind: "no reason" };
  const told = Object.entries(about).flatMap(([key, value]) =>
    value === undefined ? [] : [`${key}=${value}`]
  );
  return [`${stop.rule}: ${kind}`, ...told].join(" ");
};
export const stepsOf = (change: Change, seen: Observation, given: ZooKeeperOptions = options) =>
  zookeeper.bind({ name: "kv", options: given, nodes }).steps(change, {
    seen,
    desired: nodes.slice(0, 3),
    backup: true,
    joinTimeoutMs: 1,
  });
/** Returns the commands of a change, one on each line. With `id`, returns only the command of that step. */
export const commandsOf = (
  change: Change,
  seen: Observation,
  options?: ZooKeeperOptions,
  id?: string,
): string =>
  stepsOf(change, seen, options).flatMap((s) =>
    s.action.do === "run" && (id ?? s.id) === s.id ? [renderCommand(s.action.command, () => "X")] : []
  ).join("\n");

/** Server 3 joins the voters 1, 2 and 4, and all servers use this list. */
export function joining(running: string) {
  const seen = seenOf([1, 2, 3, 4], running);
  const members = seen.members.map((m) => m.id === "3" ? { ...m, role: "learner" as const } : m);
  return ["n1", "n2", "n3", "n4"].reduce(
    (all, name) => detail(all, name, { servers: list(1, 2, 4) }),
    recount({ ...seen, members }),
  );
}
