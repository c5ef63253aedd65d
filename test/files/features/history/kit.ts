/** Test helper: records scripted runs in a history, with a fake clock. */
import assert from "node:assert/strict";
import { parseConfig } from "../../../../src/config/read.ts";
import { targetsOf } from "../../../../src/config/targets.ts";
import { readHistory } from "../../../../src/features/history/read.ts";
import { HistoryRecorder } from "../../../../src/features/history/recorder.ts";
import type { History } from "../../../../src/features/history/types.ts";
import { configFormat } from "../../../../src/manager/registry.ts";
import type { Happening } from "../../../../src/model/runs/event.ts";
import type { NodeFacts } from "../../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../../src/model/facts/observation.ts";
import { quorumOf } from "../../../../src/model/quorum/quorum.ts";
import type { Refusal } from "../../../../src/model/problems/refusal.ts";
import { sampleCluster } from "../../../../src/plan/sample.ts";

export const START_MS = Date.parse("2026-01-31T03:00:00Z");
export const OUTAGE: Refusal = { rule: "S19", evidence: "the cluster serves nothing", unblock: "" };

/** `service` and `top` are further keys in YAML's flow style. */
export function configWith(service = "members: [n1, n2, n3]", top = "") {
  const nodes = [1, 2, 3, 4].map((n) => `n${n}: { host: 10.0.0.${n} }`).join(", ");
  const text = `{ version: 1, nodes: { ${nodes} }, services: { kv: { plugin: etcd, ${service} } }, ${top} }`;
  const { config, problems } = parseConfig(text, "missing.yaml", configFormat);
  assert.ok(config, JSON.stringify(problems));
  return { config, target: targetsOf(config)[0] ?? assert.fail() };
}
const usual = configWith();

export const CRASHED: Partial<NodeFacts> = { process: "no", lastError: "panic: boom" };

/**
 * Returns an observation of the members in `names`. A member is unhealthy if `facts` shows it as stopped or
 * unreachable.
 */
export function cluster(
  facts: Readonly<Record<string, Partial<NodeFacts>>> = {},
  names: readonly string[] = ["n1", "n2", "n3"],
  each: Readonly<Record<string, Partial<Member>>> = {},
): Observation {
  const seen = sampleCluster(usual.target, usual.target.nodes.filter(({ name }) => names.includes(name)));
  const isDown = (name: string): boolean => facts[name]?.process === "no" || facts[name]?.reached === false;
  const quorum = quorumOf(names.length, names.filter((name) => !isDown(name)).length);
  const members = seen.members.map((member): Member => ({
    ...member,
    health: isDown(member.name) ? "unhealthy" : "healthy",
    ...each[member.name],
  }));
  return {
    ...seen,
    quorum,
    ...quorum.margin < 0 ? { state: "lost", members: [] } : { members },
    nodes: Object.fromEntries(
      Object.entries(seen.nodes).map(([name, one]) => [name, { ...one, ...facts[name] }]),
    ),
  };
}

export class Night {
  nowMs = START_MS;
  readonly errors: unknown[] = [];
  #runs = 0;

  constructor(readonly dir: string) {}

  /** Begins a run this many seconds after the last event. */
  run(afterS: number, configured = usual): HistoryRecorder {
    this.nowMs += 1000 * afterS;
    return new HistoryRecorder({
      ...configured,
      dir: this.dir,
      id: `run${++this.#runs}`,
      origin: { user: "ops@mgmt", command: "quorate apply -c /etc/quorate.yaml" },
      wall: () => this.nowMs,
      onError: (error) => this.errors.push(error),
    });
  }

  /** Records a run that checks the cluster once. */
  check(afterS: number, seen = cluster(), outage?: Refusal): HistoryRecorder {
    const run = this.run(afterS);
    run.checked(seen, outage);
    return run;
  }

  emit(run: HistoryRecorder, afterS: number, happening: Happening): void {
    this.nowMs += 1000 * afterS;
    run.onEvent({ time: new Date(this.nowMs).toISOString(), run: "", service: "kv", ...happening });
  }

  /** A completed change, with one check every five seconds. */
  change(run: HistoryRecorder, kind: string, subject: string, ...checks: readonly Observation[]): void {
    this.emit(run, 0, { event: "changeStarted", case: kind, subject, steps: [] });
    for (const seen of checks) {
      this.nowMs += 5000;
      run.checked(seen, undefined);
    }
    this.emit(run, 1, { event: "changeDone", case: kind, subject, ms: 0 });
  }

  history(sinceMs?: number): Promise<History> {
    return readHistory(this.dir, "kv", { sinceMs, nowMs: this.nowMs });
  }
}
