/**
 * Tests which servers are upgraded to another ZooKeeper version, by which steps, and what blocks an upgrade.
 */
import assert from "node:assert/strict";
import { zookeeper } from "../../../../plugins/zookeeper/mod.ts";
import { zookeeperOptions } from "../../../sim/subject.ts";
import { cluster, host, type Over, target } from "../../core_samples.ts";
import { voterOn } from "../../members.ts";

const t = target("n1 n2 n3");
const packages = (...versions: readonly string[]) =>
  Object.fromEntries(versions.map((v) => [v, `${"0".repeat(64)}  /srv/libzookeeper-java_${v}.deb`]));
const bound = (archives: Readonly<Record<string, string>>, membership: "dynamic" | "static" = "dynamic") =>
  zookeeper.bind({ name: "kv", options: { ...zookeeperOptions, membership, archives }, nodes: t.nodes });
const seenAs = (running: string, n2: NonNullable<Over["nodes"]>[string] = {}) => {
  const [first, second, third] = running.split(" ");
  const members = { n1: { version: first }, n2: { version: second }, n3: { version: third } };
  return cluster(t, "n1 n2 n3", { members, nodes: { n2 } });
};

function way(running: string, wanted: string, archives = packages("3.8.0", "3.9.6"), details = {}): string {
  const due = bound(archives).upgrades?.(wanted, seenAs(running, { details }), true) ?? [];
  if (!("rule" in due)) return due.map(({ node, to }) => `${node.name} ${to}`).join(", ");
  return due.reason?.kind === "unsupported" ? due.reason.what : "";
}

Deno.test("ZooKeeper is upgraded from 3.8 to 3.9, and between patches", () => {
  assert.equal(way("3.8.0 3.8.0 3.8.0", "3.9"), "n1 3.9.6, n2 3.9.6, n3 3.9.6");
  assert.equal(way("3.9.6 3.8.0 3.9.6", "3.9"), "n2 3.9.6");
  assert.equal(way("3.9.3 3.9.6 3.9.3", "3.9"), "", "any 3.9 will do");
  assert.equal(way("3.9.3 3.9.6 3.9.3", "3.9.6", packages("3.9.3", "3.9.6")), "n1 3.9.6, n3 3.9.6");
});

Deno.test("no server is changed if there is no upgrade path to the configured version", () => {
  assert.equal(way("3.7.1 3.7.1 3.7.1", "3.9"), "path");
  assert.equal(way("3.9.6 3.9.6 3.9.6", "3.8"), "downgrade");
  assert.equal(way("3.9.6 3.9.6 3.9.6", "3.9.3", packages("3.9.3", "3.9.6")), "downgrade");
  assert.equal(way("3.8.0 3.8.0 3.8.0", "3.9", packages("3.8.0")), "noProgram");
  assert.equal(way("3.8.0 3.8.0 3.8.0", "3.9", packages("3.9.6")), "noFormer");
  assert.equal(way("3.8.0 3.8.0 3.8.0", "latest"), "version");
  const failed = { failed: `3.9.6 ${"0".repeat(12)}` };
  assert.equal(way("3.8.0 3.8.0 3.8.0", "3.9", undefined, failed), "failedBefore");
});

Deno.test("an observer of unknown version does not block an upgrade", () => {
  const seen = seenAs("3.8.0 3.8.0 3.9.6");
  const observer = voterOn("n9", { role: "observer", node: undefined });
  const withIt = { ...seen, members: [...seen.members, observer] };
  const due = bound(packages("3.8.0", "3.9.6")).upgrades?.("3.9", withIt, false) ?? [];
  assert.deepEqual("rule" in due ? due.evidence : due.map((d) => d.node.name), ["n1", "n2"]);
});

Deno.test("a stopped server's version is reported as installed, not as running", () => {
  const evidence = (n2: "healthy" | "unhealthy") => {
    const own = n2 === "healthy" ? { version: "3.9.6" } : { health: n2, version: undefined };
    const members = { n1: { version: "3.8.0" }, n2: own, n3: { version: "3.8.0" } };
    const seen = cluster(t, "n1 n2 n3", { members, nodes: { n2: { installed: "3.9.6", view: undefined } } });
    const said = bound(packages("3.8.0", "3.9.6")).upgrades?.("3.8", seen, false) ?? [];
    return "rule" in said ? said.evidence : "";
  };
  assert.equal(evidence("healthy"), "n2 runs ZooKeeper 3.9.6, but the config asks for the older version 3.8");
  assert.equal(
    evidence("unhealthy"),
    "n2 has ZooKeeper 3.9.6 installed, but the config asks for the older version 3.8",
  );
});

for (const membership of ["dynamic", "static"] as const) {
  Deno.test(`an upgrade installs the packages on one server, restarts it, and can be reverted: ${membership}`, () => {
    const service = bound(packages("3.8.0", "3.9.6"), membership);
    const steps = (running: string) => {
      const seen = seenAs(running);
      const [, member] = seen.members;
      const change = {
        case: "upgrade",
        member: member ?? assert.fail(),
        node: host("n2"),
        from: "3.8.0",
        to: "3.9.6",
      } as const;
      return service.steps(change, { seen, desired: t.desired, backup: true, joinTimeoutMs: 1 });
    };
    const ids = (running: string) => steps(running).map((s) => s.id.split(":")[0]).join(" ");
    assert.equal(
      ids("3.8.0 3.8.0 3.8.0"),
      "room room room snapshot fetch-snapshot bring bring install restart wait-all works",
    );
    assert.equal(ids("3.9.6 3.8.0 3.9.6"), "bring bring install restart wait-all works");
    assert.equal(
      steps("3.8.0 3.8.0 3.8.0").find((s) => s.id === "restart:n2")?.undo?.effect.does,
      "restarts",
    );
  });
}

/** The steps that repair n2, which has 3.9.6 installed. */
function repair(n2: NonNullable<Over["nodes"]>[string]) {
  const seen = seenAs("3.8.0 3.8.0 3.8.0", { installed: "3.9.6", ...n2 });
  const change = {
    case: "repairCrashed",
    member: seen.members[1] ?? assert.fail(),
    node: host("n2"),
  } as const;
  return bound(packages("3.8.0", "3.9.6")).steps(change, {
    seen,
    desired: t.desired,
    backup: true,
    joinTimeoutMs: 60_000,
  });
}

Deno.test("a server that hangs in its upgrade is repaired, and gets no more time than it has left", () => {
  const details = { former: "3.8.0", age: "50" };
  const facts = seenAs("3.8.0 3.8.0 3.8.0", { details }).nodes.n2 ?? assert.fail();
  assert.equal(bound({}).exchanged?.(facts), true);
  const steps = repair({ details, process: "yes", unit: { ...facts.unit, active: "active" } });
  assert.equal(steps.find((s) => s.id === "wait-all")?.timeoutMs, 10_000);
});

Deno.test("a server that stopped in its upgrade gets the former version back", () => {
  const hasUndo = (details = {}) => repair({ details, process: "no" }).some((s) => s.undo !== undefined);
  assert.deepEqual([hasUndo({ former: "3.8.0" }), hasUndo()], [true, false]);
});
