/** Tests the guess of `explain NODE`, and the failed tests of a start. Both are derived from the answers of hosts. */
import assert from "node:assert/strict";
import { diagnosesOf } from "../../../../src/features/diagnosis/unhealthy.ts";
import type { Observation } from "../../../../src/model/facts/observation.ts";
import type { Diagnosis } from "../../../../src/model/problems/diagnosis.ts";
import { guessesOf } from "../../../../src/report/diagnosis_text.ts";
import { type Answers, documentOf, journal, nodes, runOf, settings } from "./answers.ts";

interface Host {
  readonly answers?: Answers;
  readonly installed?: string;
  readonly state?: "healthy" | "running";
  /** The error of the failed unit, as the node check has read it. */
  readonly lastError?: string;
}

function diagnosed(...hosts: readonly Host[]) {
  const named = nodes.map((node, at) => ({ node, ...hosts[at] }));
  const run = runOf((name) =>
    Promise.resolve({
      kind: "exited",
      stdout: documentOf({
        now: "1800000000",
        state: "User=kv\nActiveState=failed\nResult=exit-code",
        system: "@@ host\naccount kv=kv tls",
        ...named.find(({ node }) => node.name === name)?.answers,
      }),
    })
  );
  const seen = {
    state: hosts.some(({ state }) => state === "healthy") ? "held" : "lost",
    nodes: Object.fromEntries(named.map(({ node, installed, state, lastError }) => [
      node.name,
      {
        reached: true,
        unit: lastError ? { active: "failed" } : {},
        lastError,
        data: { state: "present" },
        installed,
        process: state ? "yes" : "no",
        activity: state && { run: "7@1" },
      },
    ])),
    members: named.map(({ node, state }) => ({
      node: node.name,
      health: state === "healthy" ? state : "unhealthy",
    })),
  } as unknown as Observation;
  return diagnosesOf(
    run,
    seen,
    undefined,
    named.filter(({ state }) => state !== "healthy").map(({ node }) => node),
  );
}

const guessIn = (diagnoses: readonly Diagnosis[]): string | undefined => diagnoses.flatMap(guessesOf)[0];

const logging = (line: string, ...paths: readonly string[]): Answers => ({
  logs: [journal(`kv[7]: ${line}`).logs, "@@ paths", ...paths].join("\n"),
});
const binary = (sum: number): Answers => ({
  files: "@@ named\n/usr/bin/kv|root:root|755|regular file|20|1|1799999999",
  checksums: `${sum} 20 /usr/bin/kv`,
});

Deno.test("mixed versions come before a checksum, but a difference is no cause", async () => {
  const old = { installed: "3.4.2", answers: { ...binary(1), ...logging("panic: not implemented") } };
  const diagnoses = await diagnosed({ installed: "3.6.1", answers: binary(2) }, old, old);
  assert.deepEqual(diagnoses.map(({ findings }) => findings[0]?.topic), ["version", "version", "version"]);
  assert.equal(guessIn(diagnoses.slice(1)), undefined);
  const healthy: Host = { installed: "3.6.1", state: "healthy" };
  assert.equal(guessIn(await diagnosed(healthy, healthy, old)), undefined);
});

Deno.test("the diagnosis does not report a version that a healthy member also runs", async () => {
  const diagnoses = await diagnosed(
    { installed: "3.5.1", state: "healthy" },
    { installed: "3.4.2", state: "healthy" },
    { installed: "3.4.2", answers: logging("ERROR out of luck") },
  );
  assert.deepEqual(diagnoses[0]?.findings.filter(({ topic }) => topic === "version"), []);
});

Deno.test("the owner and mode of a file in an error are the suspect only if they bar the service", async () => {
  const suspect = async (error: string, file: string, directory = "kv:kv|700") => {
    const answers = logging(
      `ERROR ${error}`,
      `/srv/a/07.snap|${file}|regular file|9|1|1`,
      `/srv/a|${directory}|directory|9|1|1`,
    );
    return (await diagnosed({ answers }, { answers }, { answers }))[0]?.lead?.suspect;
  };
  const unread = "cannot read /srv/a/07.snap.";
  const denied = "open /srv/a/07.snap: permission denied";
  assert.equal(
    await suspect(unread, "root:root|400"),
    "/srv/a/07.snap is owned by root:root, mode 400 (the service runs as kv)",
  );
  assert.match(await suspect(unread, "kv:kv|600", "root:root|700") ?? "", /^\/srv\/a is owned by root/);
  assert.match(await suspect(denied, "root:root|644") ?? "", /snap is owned by root:root, mode 644/);
  assert.equal(await suspect(unread, "root:root|644"), undefined);
  assert.equal(await suspect(unread, "root:tls|640"), undefined);
  assert.equal(await suspect(denied, "kv:kv|600"), undefined);
});

Deno.test("beside a quorum, a closed file is a failed test only if the service reports that it was denied", async () => {
  const peer: Host = { state: "healthy" };
  const fixAfter = async (error: string) => {
    const answers = logging(`FATAL ${error}`, "/srv/a|root:root|700|directory|9|1|1");
    return (await diagnosed(peer, peer, { answers }))[0]?.obstacle?.fix;
  };
  assert.equal(await fixAfter("Cannot write to data directory /srv/a"), "give the service access to /srv/a");
  assert.equal(await fixAfter("nothing found in /srv/a"), undefined);
});

Deno.test("a difference is the cause only if the member's fatal error points to it", async () => {
  const peer: Host = { state: "healthy", answers: settings("KV_CACHE_SIZE=1000") };
  const cause = async (error: string): Promise<string> => {
    const answers = { ...settings("KV_CACHE_SIZE=2000"), ...logging(error) };
    return guessIn(await diagnosed(peer, peer, { answers })) ?? "";
  };
  const diskFull = "7fdb88244640 -1 error: monitor data filesystem reached concerning levels";
  assert.equal(await cause(diskFull), "");
  assert.match(await cause("FATAL --cache-size is too large"), /^Probably: .*KV_CACHE_SIZE/);
  assert.match(await cause("FATAL cannot allocate 2000 pages"), /^Probably: .*KV_CACHE_SIZE/);
});

Deno.test("a setting does not explain why a member was stopped", async () => {
  const peer: Host = { state: "healthy", answers: settings("size=1") };
  const answers = { ...settings("size=2"), state: "ActiveState=inactive\nResult=success" };
  assert.equal(
    guessIn(await diagnosed(peer, peer, { answers })),
    undefined,
  );
});

const LIMITS = [
  ['Exception in thread "SyncThread:3" java.lang.OutOfMemoryError: Java heap space', /Java heap \(-Xmx\)/],
  ["java.lang.OutOfMemoryError: unable to create native thread", /TasksMax/],
  ["ERROR accept tcp 10.0.0.3:2380: too many open files", /LimitNOFILE/],
] as const;

for (const [error, limit] of LIMITS) {
  Deno.test(`a running member that logs "${error}" has reached a limit`, async () => {
    const peer: Host = { state: "healthy" };
    const answers = { ...logging(error), state: "ActiveState=active" };
    const [diagnosis] = await diagnosed(peer, peer, { state: "running", answers });
    assert.equal(diagnosis?.errors?.[0]?.kind, "fatal");
    assert.match(diagnosis?.obstacle?.fix ?? "", limit);
  });
}

Deno.test("a flag that names an OutOfMemoryError is no limit", async () => {
  const answers = logging("ERROR Picked up JAVA_TOOL_OPTIONS: -XX:+ExitOnOutOfMemoryError");
  assert.equal((await diagnosed({ answers }, { answers }, { answers }))[0]?.obstacle, undefined);
});

Deno.test("a failed member whose log has no error gets that of the node check, without secrets", async () => {
  const host = { answers: settings("password=hunter2-x7Qp"), lastError: "hunter2-x7Qp is rejected" };
  const [diagnosis] = await diagnosed(host, host, host);
  assert.deepEqual(diagnosis?.errors, [{
    writer: "member",
    kind: "fatal",
    text: "(hidden) is rejected",
    count: 1,
  }]);
});

Deno.test("a mere exit code does not displace a logged error", async () => {
  const error = "ERROR cannot reach 10.0.0.2:2380: connection refused";
  const host = { answers: logging(error), lastError: "exit code 1" };
  const [diagnosis] = await diagnosed(host, host, host);
  assert.deepEqual(diagnosis?.errors?.map(({ text }) => text), [error]);
});
