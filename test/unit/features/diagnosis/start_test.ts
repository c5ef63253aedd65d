/** Tests the advice for three members that fail to start for the same reason. */
import assert from "node:assert/strict";
import { assess } from "../../../../src/classify/assessment/assess.ts";
import { startProblems } from "../../../../src/features/diagnosis/requirements/start_problems.ts";
import { diagnosesOf } from "../../../../src/features/diagnosis/unhealthy.ts";
import type { NodeFacts } from "../../../../src/model/facts/node.ts";
import { cluster, clusterId, holds, input, latch, target } from "../../core_samples.ts";
import { type Answers, documentOf, journal, nodes, runOf, settings } from "./answers.ts";

const THREE = target("n1 n2 n3");
const UNEXPLAINED = "read the rest of the log with `quorate explain n1`, and fix the error on n1, n2, n3";

/** The instruction before `apply`, followed by the guess that `explain` would add. */
async function next(
  line: string,
  answers: Answers,
  more: Partial<NodeFacts> = {},
  areMembersGuessed = false,
): Promise<string | undefined> {
  const unit = { load: "loaded", active: "failed", enabled: "enabled", restarts: 0 } as const;
  const failed = nodes.map(({ name }) => {
    const id = { clusterId, memberId: `a${name.slice(1)}` };
    return [name, { ...holds(id), ...latch(id), process: "no", unit, lastError: line, ...more }];
  });
  const seen = cluster(THREE, "", { nodes: Object.fromEntries(failed), state: "lost" });
  const state = "ActiveState=failed\nUser=kv";
  const stdout = documentOf({ now: "1800000020", state, ...journal(line), ...answers });
  const run = runOf(() => Promise.resolve({ kind: "exited", stdout }));
  const given = input(THREE, seen, { mayWait: false });
  const diagnoses = await diagnosesOf(run, seen, undefined, nodes);
  const unmet = startProblems(diagnoses);
  const [way] = assess(given, { areMembersGuessed, unmet }).ways;
  assert.equal(way?.command?.[0], "apply");
  const guess = unmet.length === 0 ? diagnoses[0]?.lead?.suspect : undefined;
  return [way?.instruction?.replace("on n1, n2, n3, ", ""), ...guess ? [guess] : []].join(" | ");
}

Deno.test("a missing file is named with its setting, also if systemd's error does not name it", async () => {
  const answers = {
    definition: "# /etc/kv.service\nEnvironmentFile=-/etc/optional\nEnvironmentFile=/etc/required",
    files: "@@ named\n/etc/optional|missing|\n/etc/required|missing|",
  };
  assert.equal(
    await next("systemd[1]: Failed to load environment files: No such file", answers),
    "restore /etc/required, or correct EnvironmentFile in /etc/kv.service",
  );
  assert.equal(await next("kv[7]: ERROR out of luck", answers), UNEXPLAINED);
});

Deno.test("the advice is never to restore a single file of the data", async () => {
  const files = "@@ named\n/srv/kv/1.wal|missing|";
  assert.equal(await next("kv[7]: ERROR no such file /srv/kv/1.wal", { files }), UNEXPLAINED);
});

Deno.test("a missing user, a taken port and a closed directory each give their own advice", async () => {
  const system = "@@ host\naccount kv=missing";
  assert.equal(await next("systemd[1]: Main process exited", { system }), "restore the user kv");
  const holders = "@@ ports\nsocket:[5] 2380\n@@ open\n9 socket:[5]\n@@ processes\n9|S|0|/other.service|nc";
  assert.equal(
    await next("kv[7]: ERROR address already in use", { holders }),
    "unless that process is a member, free port 2380",
  );
  const files = "@@ named\n/srv/kv|root:root|700|directory|0|1|1";
  assert.equal(
    await next("kv[7]: ERROR open /srv/kv/id: permission denied", { files }),
    "give the service access to /srv/kv",
  );
  assert.equal(
    await next("kv[7]: ERROR the id file is missing", { files }),
    `${UNEXPLAINED} | /srv/kv is owned by root:root, mode 700 (the service runs as kv)`,
  );
});

Deno.test("three hosts are not told to take the same address", async () => {
  const answers = { ...settings("listen=10.0.0.9:2380"), network: "@@ addr\n2: eth0 inet 10.0.0.1/24" };
  const error = "kv[7]: ERROR listen 10.0.0.9:2380: cannot assign requested address";
  assert.equal(
    await next(error, answers, { staleAddress: "10.0.0.9" }),
    "correct the address in listen in /etc/kv.conf",
  );
});

Deno.test("a setting whose whole name is in the error is a guess, and no edit is advised", async () => {
  const answers = settings("KV_ELECTION_TIMEOUT=200", "KV_NAME=n1", "KV_DATA_DIR=/srv/kv");
  assert.equal(
    await next("kv[7]: ERROR --election-timeout is too short", answers),
    `${UNEXPLAINED} | the error refers to KV_ELECTION_TIMEOUT in /etc/kv.conf`,
  );
  assert.equal(
    await next("kv[7]: ERROR bad name in data-dir after an election timeout", answers),
    UNEXPLAINED,
  );
});

Deno.test("a class and a flag of Java are traced to their settings", async () => {
  const answers = settings("authorizer.class=site.Authorizer", "JAVA_OPTS=-XX:+UseOldGC");
  assert.equal(
    await next("kv[7]: ERROR no class site.Authorizer", answers),
    `${UNEXPLAINED} | the error refers to authorizer.class in /etc/kv.conf`,
  );
  const error = "kv[7]: Unrecognized VM option 'UseOldGC'";
  const logs = journal(error, "kv[7]: Error: A fatal exception has occurred. Program will exit.");
  assert.equal(
    await next(error, { ...answers, ...logs }),
    `${UNEXPLAINED} | the error refers to JAVA_OPTS in /etc/kv.conf`,
  );
});

Deno.test("the advice for guessed members keeps its condition", async () => {
  assert.equal(
    await next("systemd[1]: Failed at step USER", { system: "@@ host\naccount kv=missing" }, {}, true),
    "if no other host serves this cluster, restore the user kv",
  );
});
