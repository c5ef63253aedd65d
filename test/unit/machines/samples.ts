/** Sample clusters whose latches have a roster, which records each voter's machine and disks. */
import type { Machine, MountedDisk, NodeFacts } from "../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../src/model/facts/observation.ts";
import { project, recount } from "../../../src/playbook/projection.ts";
import { cluster, place, target } from "../core_samples.ts";

export const rootDisk: MountedDisk = { ...place, mount: "/ /", fsUuid: "root" };
export const dataDisk: MountedDisk = { ...place, mount: "/ /var/lib/data", fsUuid: "data" };

export const machine = (id: string, disks = [rootDisk], attached: string[] = []): Machine => ({
  id,
  disks,
  attached,
});

/** Each machine has the name of its node as its id. The latches have no roster yet. */
export function unrecorded(members: string, disks = [rootDisk]): Observation {
  const all = target(members, "n1 n2 n3 n4");
  const nodes = Object.fromEntries(all.nodes.map(({ name }) => [name, { machine: machine(name, disks) }]));
  return cluster(all, members, { nodes });
}

export const latched = (seen: Observation): Observation =>
  seen.members.reduce((state, { node = "" }) => project(state, { does: "latches", node }), seen);

export function changed(
  seen: Observation,
  node: string,
  facts: Partial<NodeFacts>,
  member: Partial<Member> = {},
): Observation {
  const before = seen.nodes[node];
  return recount({
    ...seen,
    nodes: { ...seen.nodes, ...before && { [node]: { ...before, ...facts } } },
    members: seen.members.map((one) => one.node === node ? { ...one, ...member } : one),
  });
}
