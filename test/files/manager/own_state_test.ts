/** Two configs with one service name use one state directory. */
import assert from "node:assert/strict";
import type { Chosen } from "../../../src/config/config.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { hostsRecord } from "../../../src/manager/former_hosts/record.ts";
import {
  findState,
  ownerRecord,
  releaseHosts,
  statesOf,
  updatedOwner,
} from "../../../src/manager/own_state/owner.ts";
import { withCopyName } from "../../../src/model/policy/unconfirmed_copy.ts";
import { type Candidate, stateFor } from "../../../src/manager/own_state/separation.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { copyMark, type Observation } from "../../../src/model/facts/observation.ts";
import { snapshotFolders } from "../../../src/state/cluster_dirs.ts";
import { snapshotsDir } from "../../../src/state/paths.ts";
import { cluster, clusterId, holds, latch, target } from "../../unit/core_samples.ts";
import { machine } from "../../unit/machines/samples.ts";

const NAMES = ["n1", "n2", "n3"];

/** Returns a config whose members run on `hosts`, which has one letter for each host name. */
function configOf(path: string, hosts: string): Chosen {
  const nodes = NAMES.map((name, at) => `${name}: { host: ${hosts[at]}.invalid }`).join(", ");
  const text = `{ version: 1, nodes: { ${nodes} }, services: { kv: { plugin: etcd, members: [${NAMES}] } } }`;
  const config = parseConfig(text, path, configFormat).config ?? assert.fail();
  return { config, service: config.services[0] ?? assert.fail() };
}

/** Returns an observation of a healthy cluster. `machines` has one letter for each machine id. */
function serving(id: string, machines: string, former: readonly string[] = []): Observation {
  const nodes = NAMES.map((name, at) => {
    const identity = { clusterId: id, memberId: name };
    const marks = { latch: Object.assign({}, latch(identity).latch, { former }) };
    return [name, { ...holds(identity), ...marks, machine: machine(machines[at] ?? "") }];
  });
  return { ...cluster(target("n1 n2 n3"), "n1 n2 n3", { nodes: Object.fromEntries(nodes) }), clusterId: id };
}

/** Chooses the directory as a run does, and records the cluster there. */
async function applied(root: string, chosen: Chosen, seen: Observation, evidence: Partial<Candidate> = {}) {
  const presumed = findState(root, chosen);
  const state = presumed.isProven ? presumed : stateFor(
    { root, chosen, state: presumed },
    statesOf(root, chosen).map((state) => ({ state, replaced: [], locations: [], ...evidence })),
    seen,
  );
  const owner = updatedOwner(state.owner, chosen, seen);
  if (seen.state === "held") await ownerRecord(state.dir, "kv").write(owner);
  return { dir: state.dir, isCopy: owner.copyName !== undefined };
}

function withProduction(title: string, test: (root: string) => void | Promise<void>): void {
  Deno.test(title, async () => {
    const root = await Deno.makeTempDir();
    try {
      await applied(root, configOf("/production.yaml", "abc"), serving(clusterId, "abc"));
      await test(root);
    } finally {
      await Deno.remove(root, { recursive: true });
    }
  });
}

/**
 * Gives each machine a new id, as after the upgrade from 0.6.0. That release recorded the firmware's
 * placeholder as the id.
 */
function withNewMachineIds(seen: Observation): Observation {
  const nodes = Object.values(seen.nodes).map((facts) => {
    const placeholderId = facts.machine?.id ?? "";
    return [facts.node, { ...facts, machine: { ...machine(`system-${facts.node}`), placeholderId } }];
  });
  return { ...seen, nodes: Object.fromEntries(nodes) };
}

const sameState = [
  {
    config: "with other names for hosts that were recorded by placeholders",
    path: "/production.yaml",
    hosts: "xyz",
    seen: withNewMachineIds(serving(clusterId, "abc")),
  },
  {
    config: "that was moved, with a replaced host",
    path: "/moved.yaml",
    hosts: "abx",
    seen: serving(clusterId, "abx"),
  },
  {
    config: "with other names for its hosts",
    path: "/production.yaml",
    hosts: "xyz",
    seen: serving(clusterId, "abc"),
  },
  { config: "of a successor", path: "/new.yaml", hosts: "xyz", seen: serving("new", "xyz", [clusterId]) },
  {
    config: "whose hosts another manager has replaced",
    path: "/production.yaml",
    hosts: "xyz",
    seen: {
      ...serving(clusterId, "xyz"),
      members: serving(clusterId, "xyz").members.map((member) => ({ ...member, id: `new-${member.id}` })),
    },
  },
  {
    config: "that reaches the recorded hosts under other names",
    path: "/second.yaml",
    hosts: "xyz",
    seen: serving(clusterId, "xyz"),
    evidence: { locations: ["inConfig" as const] },
  },
  {
    config: "of a replaced cluster that has returned",
    path: "/old.yaml",
    hosts: "xyz",
    seen: serving("replaced", "xyz"),
    evidence: { replaced: ["replaced"] },
  },
  { config: "with empty hosts", path: "/new.yaml", hosts: "xyz", seen: cluster(target("n1 n2 n3"), "") },
];

for (const { config, path, hosts, seen, evidence } of sameState) {
  withProduction(
    `a config ${config} keeps the state`,
    async (root) => assert.equal((await applied(root, configOf(path, hosts), seen, evidence)).dir, root),
  );
}

const ownState = [
  { cluster: "another cluster", seen: serving("other", "xyz"), isCopy: false },
  { cluster: "another cluster on a former host", hosts: "ayz", seen: serving("other", "ayz"), isCopy: false },
  {
    cluster: "a copy",
    seen: serving("new", "xyz", withCopyName([clusterId, copyMark(clusterId)], "name")),
    isCopy: true,
  },
  { cluster: "a clone with the same id", seen: serving(clusterId, "xyz"), isCopy: true },
  {
    cluster: "a clone with the same machine ids",
    seen: serving(clusterId, "abc"),
    isCopy: true,
    evidence: { locations: ["elsewhere" as const] },
  },
];

for (const { cluster, hosts = "xyz", seen, isCopy, evidence } of ownState) {
  withProduction(`${cluster} gets its own state, even if its config has production's path`, async (root) => {
    const staging = configOf("/production.yaml", hosts);
    const first = await applied(root, staging, seen, evidence);
    assert.notEqual(first.dir, root);
    assert.equal(first.isCopy, isCopy);
    assert.deepEqual(await applied(root, staging, seen), first);
    assert.equal(findState(root, configOf("/renamed.yaml", hosts)).dir, first.dir);
    assert.equal(findState(root, configOf("/production.yaml", "abc")).dir, root);

    const folders = [root, first.dir].map((dir) => snapshotsDir(dir, "kv", "/backups"));
    assert.notEqual(folders[0], folders[1]);
    for (const dir of [root, first.dir]) {
      assert.ok(folders.every((folder) => snapshotFolders(dir, "kv", "/backups").includes(folder)));
    }
  });
}

withProduction("a config that cannot be looked up does not count as moved", async (root) => {
  // The lookup fails, but not because the file is missing.
  const original = `${root}/${"x".repeat(300)}/production.yaml`;
  await applied(root, configOf(original, "abc"), serving(clusterId, "abc"));
  const clones = await applied(root, configOf("/staging.yaml", "xyz"), serving(clusterId, "abc"));
  assert.notEqual(clones.dir, root);
  assert.equal(clones.isCopy, true);
});

withProduction("findState() takes the owner from the hosts that 0.6.0 has recorded", async (root) => {
  await ownerRecord(root, "kv").write(undefined);
  const known = { labels: {}, ssh: {}, unit: "etcd", dataDir: "/data", clusterId, desired: [], members: [] };
  await hostsRecord(root, "kv").write(
    [..."abc"].map((id) => ({
      ...known,
      name: id,
      host: `${id}.invalid`,
      address: id,
      machine: id,
      memberId: id,
    })),
  );
  assert.equal(findState(root, configOf("/production.yaml", "abc")).isProven, true);
  assert.notEqual((await applied(root, configOf("/staging.yaml", "xyz"), serving("other", "xyz"))).dir, root);
});

withProduction("a host that joins another cluster leaves the record of its former one", async (root) => {
  const staging = configOf("/staging.yaml", "xyz");
  const { dir } = await applied(root, staging, serving("other", "xyz"));
  await releaseHosts(root, staging, root, ["x.invalid", "y.invalid"]);
  assert.deepEqual(ownerRecord(dir, "kv").read().value?.hosts.map(({ endpoint }) => endpoint), ["z.invalid"]);
});

withProduction(
  "snapshotFolders() finds a cluster's folder in backup.dir without its state directory",
  (root) => {
    const folder = `${root}/backups/kv@0123abcd`;
    Deno.mkdirSync(folder, { recursive: true });
    assert.ok(snapshotFolders(root, "kv", `${root}/backups`).includes(folder));
  },
);
