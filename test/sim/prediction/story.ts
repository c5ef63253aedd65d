/** Generates what `plan` and `apply` both begin with: a cluster, an edit of its config, a policy, and a stored memory. */
import { workKinds } from "../../../src/model/policy/allowed_work.ts";
import { caseKey } from "../../../src/model/runs/change_key.ts";
import type { Memory, Policy } from "../../../src/model/facts/observation.ts";
import { Random } from "../../../src/sim/random.ts";

/** The subjects that together have every model, with an edit of their settings. */
export const settingsEdits = {
  etcd: { env: { ETCD_SNAPSHOT_COUNT: "5000" } },
  zookeeper: { settings: { tickTime: "3000" } },
  static: { settings: { tickTime: "3000" } },
  "ceph-mon": {},
  "kafka-kraft": {},
} as const;

export interface Config {
  readonly members: readonly string[];
  readonly spare?: string;
  readonly editsSettings?: boolean;
  readonly upgrades?: boolean;
  readonly policy?: Partial<Policy>;
}

export interface Story {
  readonly service: keyof typeof settingsEdits;
  readonly seed: number;
  readonly members: readonly string[];
  /** A run after the adoption, which may be killed after some steps. It leaves a memory as runs write it. */
  readonly earlier?: Config & { readonly killsAfter?: number };
  /** It has happened before the plan, and lasts until Quorate repairs it. */
  readonly fault?: { readonly is: "crashed" | "wiped" | "off"; readonly node: string };
  readonly config: Config;
  /** The memory before the plan, from that of the earlier runs. */
  readonly remembers?: (stored: Memory, wallMs: number) => Memory;
}

const NODES = ["n1", "n2", "n3", "n4", "n5"];
const MINUTE_MS = 60_000;

function one<T>(random: Random, ...list: readonly T[]): T {
  const picked = random.pick(list);
  if (picked === undefined) throw new RangeError("Cannot pick from an empty list");
  return picked;
}

export function storyOf(service: Story["service"], seed: number): Story {
  const random = new Random(seed);
  const members = NODES.slice(0, one(random, 3, 3, 4, 5, 5));
  const earlier = random.percent(35) &&
    { ...editOf(random, members), ...random.percent(40) && { killsAfter: random.int(1, 15) } };
  const fault = random.percent(35) &&
    { is: one(random, ...["crashed", "wiped", "off"] as const), node: one(random, ...members) };
  const edit = editOf(random, earlier ? earlier.members : members);
  const spare = random.percent(30) && NODES.findLast((node) => !edit.members.includes(node));
  const config = { ...edit, ...spare && { spare }, policy: policyOf(random) };
  return {
    service,
    seed,
    members,
    ...earlier && { earlier },
    ...fault && { fault },
    config,
    remembers: (stored, wallMs) => memoryOf(new Random(-seed), stored, wallMs),
  };
}

function editOf(random: Random, members: readonly string[]): Config {
  const kept = members.toSpliced(random.int(0, members.length - 1), one(random, 0, 0, 1, 1, 2));
  const added = NODES.filter((node) => !members.includes(node)).slice(0, one(random, 0, 0, 1, 2));
  return {
    members: kept.length > 0 ? [...kept, ...added] : members,
    editsSettings: random.percent(30),
    upgrades: random.percent(20),
  };
}

const policyOf = (random: Random): Partial<Policy> => ({
  removalWindowMs: one(random, 0, 5, 600, 600) * MINUTE_MS,
  minMembers: one(random, 1, 2, 3),
  replaceAfterMs: 10 * MINUTE_MS,
  replaceLimit: 1,
  ...random.percent(20) && { allow: workKinds.filter(() => random.percent(60)) },
  // The simulated time begins on a Tuesday evening.
  ...random.percent(20) && { window: one(random, "Sun 02:00-05:00", "Tue 12:00-11:00") },
  ...random.percent(15) && { upgrade: { pause: one(random, "after-first", "before-last" as const) } },
  ...random.percent(5) && { paused: true },
});

/** A new state directory, or the stored memory with records that other faults would have left. */
function memoryOf(random: Random, stored: Memory, wallMs: number): Memory {
  if (random.percent(15)) return { attempts: {} };
  const ago = (): number => wallMs - one(random, 0, 1, 4, 60, 6_000) * MINUTE_MS;
  const node = (): string => one(random, ...NODES);
  const kinds = ["add", "remove", "repairConfig", "repairCrashed", "repairWiped"] as const;
  const attempts = Array.from({ length: one(random, 0, 0, 2, 6) }, () => [
    caseKey(one(random, ...kinds), node()),
    { count: one(random, 1, 2, 3, 6), lastMs: ago() },
  ]);
  const removals = { done: one(random, 1, 2), votersAtStart: one(random, 4, 5), sinceMs: ago() };
  const downtime = {
    forMs: one(random, 1, 10) * MINUTE_MS,
    sinceMs: wallMs - 10 * MINUTE_MS,
    seenMs: wallMs,
  };
  return {
    ...stored,
    attempts: { ...stored.attempts, ...Object.fromEntries(attempts) },
    ...random.percent(30) && { removals },
    ...random.percent(15) && { unconfirmedRemoval: { ...removals, member: "gone" } },
    ...random.percent(30) && { usualVoters: one(random, 3, 4, 5) },
    ...random.percent(15) && { diverged: true },
    ...random.percent(40) && { down: Object.fromEntries(NODES.map((name) => [name, downtime])) },
    ...random.percent(15) && { replaced: [ago()] },
    ...random.percent(15) && { outages: { [node()]: { count: one(random, 1, 3), atMs: ago() } } },
  };
}
