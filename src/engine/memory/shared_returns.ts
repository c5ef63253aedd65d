/**
 * Shares between managers when a member came back after downtime. Each manager counts downtime from its own checks, so
 * it may miss a short return. The manager that sees a return writes a note on the healthy members' nodes, and the other
 * managers reset any count that began before that note. A note can only delay a replacement, so it needs no lock.
 *
 * @module
 */
import { memberOn, type Memory, type Observation, voters } from "../../model/facts/observation.ts";
import { paused } from "../../rules/policy/s23_paused.ts";
import type { ServiceRun } from "../outside.ts";
import { withStatedPause } from "./shared_pause.ts";

interface SharedReturns {
  /** The memory, in which the downtime counts that began before a note are reset. */
  readonly memory: Memory;
  /** A warning for each note that could not be written or read on any node. */
  readonly warnings: readonly string[];
}

/**
 * Writes a note for each member that has come back, and reads the notes about the members that are still down. `before`
 * and `after` are the memory before and after `seen` was counted. No command runs unless a member was down.
 */
export async function shareReturns(
  run: ServiceRun,
  seen: Observation,
  before: Memory,
  after: Memory,
): Promise<SharedReturns> {
  const ended = Object.keys(before.down ?? {}).filter((node) => after.down?.[node] === undefined);
  const [unwritten, { memory, warnings }] = await Promise.all([
    noteReturns(run, seen, ended),
    readReturns(run, seen, before, after),
  ]);
  return { memory, warnings: [...unwritten, ...warnings] };
}

/** Like {@linkcode shareReturns}, but writes no note. */
export async function readReturns(
  { outside: { returns, clock } }: ServiceRun,
  seen: Observation,
  before: Memory,
  after: Memory,
): Promise<SharedReturns> {
  const hosts = hostsIn(seen);
  const warnings: string[] = [];
  if (returns === undefined || hosts.length === 0) return { memory: after, warnings };
  const counts = Object.entries(before.down ?? {}).filter(([node]) =>
    (memberOn(seen, node)?.health ?? "healthy") !== "healthy" && after.down?.[node] !== undefined
  );
  const restarted = await Promise.all(counts.map(async ([node, { seenMs, sinceMs = seenMs }]) => {
    const ages = await Promise.all(hosts.map((on) => returns.ageMs(on, node)));
    const wallMs = clock.wall();
    if (ages.every((ageMs) => ageMs === undefined)) {
      const question = `whether another management node has seen ${node} return`;
      warnings.push(`could not read on ${hosts.join(", ")} ${question}: ${ADVICE}`);
    }
    const isObsolete = ages.some((ageMs) => ageMs !== undefined && wallMs - ageMs > sinceMs);
    return isObsolete ? [[node, { forMs: 0, sinceMs: wallMs, seenMs: wallMs }] as const] : [];
  })).then((all) => all.flat());
  const down = { ...after.down, ...Object.fromEntries(restarted) };
  return { memory: restarted.length === 0 ? after : { ...after, down }, warnings };
}

/** Writes a note that each of `nodes` has come back. Returns a warning for each note that no host could store. */
async function noteReturns(
  run: ServiceRun,
  seen: Observation,
  nodes: readonly string[],
): Promise<readonly string[]> {
  const { returns } = run.outside;
  const hosts = hostsIn(seen);
  if (returns === undefined || hosts.length === 0 || paused(withStatedPause(run, seen)) !== undefined) {
    return [];
  }
  const members = nodes.filter((node) => memberOn(seen, node) !== undefined);
  const warnings = await Promise.all(members.map(async (node) => {
    const written = await Promise.all(hosts.map((host) => returns.write(host, node)));
    if (written.includes(true)) return [];
    return [
      `could not note the return of ${node} on ${hosts.join(", ")} for other management nodes: ${ADVICE}`,
    ];
  }));
  return warnings.flat();
}

const ADVICE = "check the SSH connections, and /run/quorate on those nodes";

/** The nodes that keep notes: those of the healthy voters. */
const hostsIn = (seen: Observation): readonly string[] =>
  voters(seen).flatMap(({ health, node }) =>
    health === "healthy" && node !== undefined && seen.nodes[node]?.reached ? [node] : []
  );
