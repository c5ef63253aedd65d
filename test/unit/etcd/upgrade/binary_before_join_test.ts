/** Tests which etcd binary is installed on a node before it joins. */
import assert from "node:assert/strict";
import { versionForBootstrap, versionForJoin } from "../../../../plugins/etcd/upgrade/version_to_install.ts";
import { cluster, host, target } from "../../core_samples.ts";
import { options } from "../options.ts";

const t = target("n1 n2 n3", "n1 n2 n3 n4");
const archives = Object.fromEntries(
  ["3.5.33", "3.6.11", "3.6.17"].map((v) => [v, `${"0".repeat(64)}  /srv/${v}`]),
);
const none = { details: { noProgram: true } };
function joins(installed: string | undefined, running: string): string | undefined {
  const runs = running.split(" ");
  const seen = cluster(t, "n1 n2 n3", {
    members: Object.fromEntries(["n1", "n2", "n3"].map((name, i) => [name, { version: runs[i] }])),
    nodes: { n4: installed === undefined ? none : { installed } },
  });
  return versionForJoin({ ...options, archives }, host("n4"), seen);
}

Deno.test("a node that joins gets the members' version where its own does not fit them", () => {
  assert.equal(joins("3.4.23", "3.6.11 3.6.11 3.6.11"), "3.6.11");
  assert.equal(
    joins("3.4.23", "3.6.12 3.6.12 3.6.12"),
    "3.6.17",
    "the newest patch where that one is not there",
  );
  assert.equal(joins("3.4.23", "3.5.33 3.6.17 3.5.33"), "3.5.33", "in the middle of an upgrade");
});

Deno.test("a joining node keeps its binary if it is compatible, or if no archive can replace it", () => {
  assert.equal(joins("3.6.14", "3.6.17 3.6.17 3.6.17"), undefined);
  assert.equal(joins("3.5.30", "3.5.33 3.6.17 3.5.33"), undefined);
  assert.equal(joins("3.4.23", "3.7.4 3.7.4 3.7.4"), undefined);
});

Deno.test("a joining node without etcd gets the members' version, even if a newer one exists", () => {
  assert.equal(joins(undefined, "3.5.33 3.5.33 3.5.33"), "3.5.33");
  assert.equal(joins(undefined, "3.7.4 3.7.4 3.7.4"), undefined);
});

Deno.test("a bootstrap uses the newest version that the config asks for, or else the installed one", () => {
  const first = (version: string | undefined, n1: string | undefined) => {
    const seen = cluster(t, "", {
      nodes: { n1: n1 === undefined ? none : { installed: n1 }, n2: none, n3: none },
    });
    return versionForBootstrap({ etcd: { ...options, archives }, version }, host("n2"), seen);
  };
  assert.equal(first(undefined, undefined), "3.6.17");
  assert.equal(first("3.5", undefined), "3.5.33");
  assert.equal(first("3.6.11", undefined), "3.6.11");
  assert.equal(first("3.6", "3.5.30"), "3.5.33", "an upgrade comes later");
  assert.equal(first("3.6.1", undefined), undefined);
});
