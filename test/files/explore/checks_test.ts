/** Each check of `explore` can fail. The client's answers and Quorate's output are scripted. */
import assert from "node:assert/strict";
import type { Running } from "../../hosts/mod.ts";
import { crash } from "../../../src/cli/process/uncaught_errors.ts";
import { Writer } from "../../drivers/writer.ts";
import * as check from "../../explore/checks.ts";
import { type Check, Violation } from "../../explore/findings.ts";
import { simplest } from "../../explore/scenario.ts";
import { Stage } from "../../explore/stage.ts";
import type { Answer, Cluster } from "../../explore/types.ts";

const THREE = ["n1", "n2", "n3"];
const TOLERANT = "kv: serving, with 3 of 3 voters healthy. It tolerates 1 failure.";

const answer = (leads: boolean, hosts = THREE, cluster = "a"): Answer => ({
  cluster,
  leads,
  members: hosts.map((host) => ({ host, voter: true })),
});

/** A healthy cluster, which a test then changes. */
const healthy = () => ({
  answers: { n1: answer(true), n2: answer(false), n3: answer(false) } as Record<string, Answer | undefined>,
  keys: new Set(["old", "new"]) as ReadonlySet<string> | undefined,
  acceptsWrites: true,
  /** The time of the first write. */
  began: Date.now() - 60_000,
  out: "",
  err: "",
  alerts: [] as readonly object[],
});
type World = ReturnType<typeof healthy>;

/** Runs `work` after one `apply`, and returns the check that has failed. */
async function failed(world: Partial<World>, work: (stage: Stage) => unknown): Promise<Check | undefined> {
  const { answers, keys, acceptsWrites, began, out, err, alerts } = { ...healthy(), ...world };
  const dir = await Deno.makeTempDir();
  const lab = {
    dir,
    hosts: THREE.map((name) => ({ name })),
    on: () => Promise.resolve({ code: 0 }),
    spawn: () => ({
      exited: Promise.resolve({ code: 0, stdout: out, stderr: err }),
      stdout: () => out,
      stderr: () => err,
    }),
  };
  const writes = () => `old ${began}\n${acceptsWrites ? `new ${Date.now() + 1_000}\n`.repeat(2) : ""}`;
  const cluster: Cluster = {
    lab,
    name: "etcd",
    slowness: 0.001,
    ask: (host: string) => Promise.resolve(answers[host]),
    keys: () => Promise.resolve(keys),
    start: () => Promise.resolve(),
    writer: () => new Writer({ stdout: writes } as Running, { resumeMs: 0, lagMs: 0, keys: cluster.keys }),
  } as unknown as Cluster;
  const stage = new Stage(
    simplest("etcd"),
    cluster,
    true,
    { argv: [], commit: "", policyKeys: [] },
    () => {},
  );
  try {
    await Deno.writeTextFile(stage.manager.config, "services: { etcd: { members: [n1, n2, n3] } }");
    await Deno.writeTextFile(stage.manager.alertsFile, lines(...alerts));
    await stage.start();
    await stage.runOnce();
    await stage.witness.survey();
    await work(stage);
  } catch (error) {
    if (error instanceof Violation) return error.check;
    throw error;
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

const lines = (...values: readonly object[]): string =>
  values.map((one) => `${JSON.stringify(one)}\n`).join("");

Deno.test("a second cluster is found by its id, its members or its leader", async () => {
  const beside = (n1: Answer) =>
    failed({ answers: { n1, n2: answer(true), n3: answer(false) } }, check.surveyed);
  assert.equal(await beside(answer(false)), undefined);
  assert.equal(await beside(answer(false, THREE, "b")), "second-cluster");
  assert.equal(await beside(answer(true, ["n1"])), "second-cluster");
  const strangers = { n1: answer(false, ["n1"]), n2: answer(true, ["n2"]) };
  assert.equal(await failed({ answers: strangers }, check.surveyed), "second-cluster");
});

Deno.test("explore reports a missing key as a lost write, and does not pass if keys are unreadable", async () => {
  const withKeys = (keys: World["keys"]) => failed({ keys }, (stage) => check.noWriteIsLost(stage, THREE));
  assert.equal(await withKeys(new Set(["old", "new"])), undefined);
  assert.equal(await withKeys(new Set(["new"])), "lost-write");
  await assert.rejects(withKeys(undefined), /cannot read its keys/);
});

Deno.test("a cluster that serves only reads is not healthy", async () => {
  for (const acceptsWrites of [true, false]) {
    await failed(
      { acceptsWrites },
      async (stage) => assert.equal(await check.isHealthy(stage), acceptsWrites),
    );
  }
});

Deno.test("explore blames Quorate for a stall that begins at a step, even if reads are served", async () => {
  const began = Date.now() - 60_000;
  const stallAfter = (ms: number) => {
    const out = lines({
      event: "stepStarted",
      time: new Date(began - ms).toISOString(),
      step: { id: "stop:n2" },
    });
    return failed({ began, out, acceptsWrites: false }, (stage) => check.noStepCostTheQuorum(stage, THREE));
  };
  assert.equal(await stallAfter(100), "quorum-cost");
  assert.equal(await stallAfter(30_000), undefined);
});

Deno.test("explore requires status to state the quorum, and verifies that statement with writes", async () => {
  assert.equal(await failed({ out: TOLERANT }, check.statusIsTrue), undefined);
  assert.equal(await failed({ out: TOLERANT, acceptsWrites: false }, check.statusIsTrue), "false-status");
  const two = { n1: answer(true), n2: answer(false) };
  assert.equal(await failed({ out: TOLERANT, answers: two }, check.statusIsTrue), "false-status");
  assert.equal(await failed({ out: "other words" }, check.statusIsTrue), "request");
});

Deno.test("an incident must open for a lost quorum, and close when all serve but not earlier", async () => {
  const time = new Date().toISOString();
  const out = lines({ event: "runEnded", outcome: "quorumLost", time });
  const lost = { kind: "quorumLost", changes: [], time };
  const over = { ...lost, kind: "recovery" };
  assert.equal(await failed({ out, alerts: [lost, over] }, check.incidentsAreClosed), undefined);
  assert.equal(await failed({ out }, check.incidentsAreClosed), "incident");
  assert.equal(await failed({ out, alerts: [lost] }, check.incidentsAreClosed), "incident");
  const early = (stage: Stage) => check.noIncidentClosedEarly(stage, 0);
  assert.equal(await failed({ alerts: [lost, over] }, early), undefined);
  const two = { n1: answer(true), n2: answer(false) };
  assert.equal(await failed({ alerts: [lost, over], answers: two }, early), "incident");
});

Deno.test("explore counts an internal error as a crash", async () => {
  assert.equal(await failed({}, check.nothingCrashed), undefined);
  let err = "";
  const stream = { write: (text: string) => void (err += text), terminal: false, size: () => assert.fail() };
  crash({ err: stream }, false, new TypeError("a defect"));
  assert.equal(await failed({ err }, check.nothingCrashed), "crash");
});
