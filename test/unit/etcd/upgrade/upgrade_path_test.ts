/** Tests which version each member is upgraded to next. */
import assert from "node:assert/strict";
import { upgradesOf } from "../../../../plugins/etcd/upgrade/path.ts";
import { cluster, target } from "../../core_samples.ts";
import { options } from "../options.ts";

const t = target("n1 n2 n3");
interface More {
  /** Whether downgrades are allowed. */
  readonly back?: boolean;
  /** The file suffix of the archives. @default "tar.gz" */
  readonly suffix?: string;
  /** The version and hash of a binary that failed to start on n2. */
  readonly failed?: string;
  /** The installed versions of n1, n2 and n3, if they differ from the running versions. */
  readonly installed?: string;
  readonly archives?: string;
}

/**
 * Returns the next upgrades, or the reason for the refusal. For example, `way("3.5.33 3.5.33 3.6.17", "3.6")`
 * returns "n1 3.6.17, n2 3.6.17".
 */
function way(
  running: string,
  wanted: string,
  { installed, archives = "3.5.12 3.5.33 3.6.17 3.7.4", suffix = "tar.gz", failed, back = false }: More = {},
): string {
  const runs = running.split(" ");
  const there = installed?.split(" ") ?? runs;
  const names = t.nodes.map((n) => n.name);
  const seen = cluster(t, "n1 n2 n3", {
    members: Object.fromEntries(names.map((name, i) => [name, { version: runs[i] }])),
    nodes: Object.fromEntries(names.map((name, index) => [name, {
      installed: there[index],
      ...(failed === undefined || name !== "n2" ? {} : { details: { failed: failed } }),
    }])),
  });
  const lines = archives.split(" ").filter((v) => v !== "").map((
    v,
  ) => [v, `${"0".repeat(64)}  /srv/${v}.${suffix}`]);
  const due = upgradesOf({ ...options, archives: Object.fromEntries(lines) }, t.nodes, wanted, seen, back);
  if (!("rule" in due)) {
    return due.map(({ node, to, last, down }) =>
      `${node.name} ${to}${last ? " last" : ""}${down ? " down" : ""}`
    ).join(", ");
  }
  assert.equal(due.reason?.kind, "unsupported");
  return due.reason?.kind === "unsupported" ? `${due.reason.what} ${due.reason.version ?? ""}`.trim() : "";
}

Deno.test("etcd is upgraded one minor version at a time, through the required patches", () => {
  const all = (to: string) => `n1 ${to}, n2 ${to}, n3 ${to}`;
  assert.equal(way("3.4.45 3.4.45 3.4.45", "3.7"), all("3.5.33"));
  assert.equal(way("3.5.12 3.5.12 3.5.12", "3.7.4"), all("3.5.33"));
  assert.equal(way("3.5.33 3.5.33 3.5.33", "3.7.4"), all("3.6.17"));
  assert.equal(way("3.6.17 3.6.17 3.6.17", "3.7"), all("3.7.4"));
});

Deno.test("an upgrade that has begun goes on with the members that are left", () => {
  assert.equal(way("3.6.17 3.5.33 3.6.17", "3.7"), "n2 3.6.17 last");
  assert.equal(way("3.5.33 3.5.12 3.5.33", "3.6"), "n2 3.5.33");
  assert.equal(way("3.6.17 3.7.4 3.6.17", "3.7.4"), "n1 3.7.4, n3 3.7.4");
});

Deno.test("a minor version in the config matches any of its patches, and a full version only itself", () => {
  assert.equal(way("3.6.11 3.6.12 3.6.17", "3.6"), "");
  assert.equal(way("3.6.11 3.6.12 3.6.17", "3.6.17"), "n1 3.6.17, n2 3.6.17");
  assert.equal(way("3.10.1 3.10.1 3.10.1", "3.10"), "", "3.10 is not 3.1");
});

Deno.test("an upgrade uses an installed binary that is one minor version ahead", () => {
  const bare = { installed: "3.6.18 3.6.18 3.5.33", archives: "" };
  assert.equal(way("3.5.33 3.5.33 3.5.33", "3.6", bare), "noProgram 3.6");
  assert.equal(
    way("3.5.33 3.5.33 3.5.33", "3.6", { ...bare, archives: "3.6.17" }),
    "n1 3.6.18, n2 3.6.18, n3 3.6.17",
  );
});

Deno.test("an upgrade without a complete path is refused before its first step", () => {
  assert.equal(
    way("3.4.45 3.4.45 3.4.45", "3.6", { archives: "3.5.12 3.6.17" }),
    "noProgram 3.5.32 or a later 3.5",
  );
  assert.equal(way("3.5.33 3.5.33 3.5.33", "3.7", { archives: "3.6.17" }), "noProgram 3.7");
  assert.equal(way("3.5.33 3.5.33 3.5.33", "3.6.14"), "noProgram 3.6.14");
  assert.equal(way("3.5.33 3.5.33 3.5.33", "4.1"), "version 4.1");
});

Deno.test("etcd is downgraded one minor version at a time, from a patch that supports it", () => {
  const back = { back: true };
  assert.equal(way("3.7.4 3.7.4 3.7.4", "3.5", back), "n1 3.6.17 down, n2 3.6.17 down, n3 3.6.17 down");
  assert.equal(way("3.6.17 3.7.4 3.6.17", "3.6", back), "n2 3.6.17 down", "also where an upgrade has begun");
  assert.equal(way("3.5.33 3.6.17 3.5.33", "3.5.12", back), "n2 3.5.12 down");
  assert.equal(way("3.7.1 3.7.4 3.7.4", "3.6", back), "n1 3.7.4", "first the patch that can go back");
  assert.equal(
    way("3.6.17 3.6.17 3.6.17", "3.6.11", { ...back, archives: "3.6.11" }),
    "n1 3.6.11 down, n2 3.6.11 down, n3 3.6.11 down",
  );
  assert.equal(way("3.7.4 3.7.4 3.7.4", "3.5", { ...back, archives: "3.6.17" }), "noProgram 3.5");
  assert.equal(way("3.5.33 3.5.33 3.5.33", "3.4", back), "downgrade 3.4", "etcd has no way back to 3.4");
});

Deno.test("a downgrade without permission is refused, even for one member or a patch", () => {
  assert.equal(way("3.5.33 3.6.17 3.5.33", "3.5"), "downgrade 3.5");
  assert.equal(way("3.6.17 3.6.17 3.6.17", "3.6.11"), "downgrade 3.6.11");
});

Deno.test("the last member is the point of no return in a minor upgrade, but not in a patch upgrade", () => {
  assert.equal(way("3.6.17 3.6.17 3.5.33", "3.6"), "n3 3.6.17 last");
  assert.equal(way("3.6.17 3.5.33 3.5.33", "3.6"), "n2 3.6.17, n3 3.6.17");
  assert.equal(way("3.6.17 3.6.11 3.6.17", "3.6.17"), "n2 3.6.17");
});

Deno.test("a binary that failed on one member is installed on no other, until it changes", () => {
  const old = "3.5.33 3.5.33 3.5.33";
  const hash = "0".repeat(12);
  assert.equal(way(old, "3.6", { failed: `3.6.17 ${hash}` }), "failedBefore 3.6.17");
  assert.match(way(old, "3.6", { failed: "3.6.17 1234567890ab" }), /^n1 3\.6\.17/);
  assert.match(way(old, "3.6", { failed: `3.6.14 ${hash}` }), /^n1 3\.6\.17/);
});

Deno.test("an upgrade by packages also needs the running version's packages, for a revert", () => {
  assert.equal(way("3.5.30 3.5.30 3.5.30", "3.5.33", { suffix: "deb" }), "noFormer 3.5.30");
  assert.match(way("3.5.12 3.5.12 3.5.12", "3.5.33", { suffix: "rpm" }), /^n1 3\.5\.33/);
  assert.match(way("3.5.30 3.5.30 3.5.30", "3.5.33"), /^n1 3\.5\.33/);
});
