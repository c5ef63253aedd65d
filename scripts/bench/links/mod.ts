/**
 * `quorate apply` on an empty etcd cluster, with and without a round-trip time of 50 ms between the manager and the hosts. The time
 * is that of the whole process.
 *
 * @module
 */
import type { Event } from "../../../src/model/runs/event.ts";
import { type Cost, cost } from "../client.ts";
import { acceptsChanges, Cluster } from "../cluster.ts";
import { inject } from "../faults.ts";
import { shipped } from "../manager.ts";
import { markdown, mean, median, type Row, seconds, spread, verdict } from "../rows.ts";
import { SlowLink } from "./slow_link.ts";

const DELAY_MS = 50;
/** How much longer a replacement may take with the delay. */
const TARGET_MS = 3_000;

/** `fault` hits a follower, and `replaces` puts the fourth host in its place in the config. `change`: the case that must run. */
const OPERATIONS: readonly {
  readonly what: string;
  readonly fault?: "killed" | "wiped";
  readonly replaces?: true;
  readonly change?: string;
}[] = [
  { what: "steady run" },
  { what: "repair of a killed process", fault: "killed", change: "repairCrashed" },
  { what: "repair of a wiped member", fault: "wiped", change: "repairWiped" },
  { what: "replacement of a dead member", fault: "killed", replaces: true, change: "replace" },
  { what: "replacement of a healthy member", replaces: true, change: "replace" },
];

const HEAD = ["`quorate apply`", "round trips", "no delay", `${DELAY_MS} ms`, "difference"];

export async function links(rounds = 3): Promise<readonly Row[]> {
  await using cluster = await Cluster.up("bench-links");
  const { site } = cluster;
  const { lab } = site;
  const program = await shipped();
  const link = await SlowLink.insert(lab);
  let config = site.config(cluster.members);
  const apply = (): Promise<Cost> =>
    cost(lab, [...program, "apply", "-c", config, "--state", site.state, "-o", "json"]);
  // Fills the caches, and runs the readiness checks that a new config needs.
  await apply();
  const rows: (readonly string[])[] = [];
  const verdicts: string[] = [];
  for (const { what, fault, replaces, change } of OPERATIONS) {
    const near: number[] = [];
    const far: number[] = [];
    const trips: number[] = [];
    for (let round = 0; round < rounds; round++) {
      for (const delayMs of round % 2 === 0 ? [0, DELAY_MS] : [DELAY_MS, 0]) {
        const victim = await site.follower(cluster.members);
        const { spare } = cluster;
        await link.delay(delayMs);
        if (replaces || fault === "wiped") await acceptsChanges(lab, cluster.members);
        if (fault !== undefined) await inject(site, fault, victim);
        if (replaces) {
          cluster.members = cluster.members.map((name) => name === victim ? spare : name);
          config = site.config(cluster.members);
        }
        const ran = await apply();
        const events: Event[] = ran.stdout.trim().split("\n").map((line) => JSON.parse(line));
        const [made] = events.flatMap((event) => event.event === "changeDone" ? [event.case] : []);
        if (made !== change) throw new Error(`This was no ${what}:\n${ran.stdout}`);
        console.log(`${what}, ${delayMs} ms of delay: ${Math.round(ran.ms)} ms`);
        (delayMs === 0 ? near : far).push(ran.ms);
        if (delayMs > 0) trips.push(link.trips(ran.startedAt, ran.startedAt + ran.ms));
        if (delayMs > 0 && round === 0) console.log(tripsByEvent(link, ran, events));
        if (replaces) await cluster.reinstall(victim);
      }
    }
    const moreMs = mean(far) - mean(near);
    rows.push([what, `${median(trips)}`, spread(near), spread(far), seconds(moreMs)]);
    if (replaces) {
      verdicts.push(
        `${what}: at most ${seconds(TARGET_MS)} longer: ${verdict(moreMs <= TARGET_MS)}`,
      );
    }
  }
  console.log(["", markdown(HEAD, rows), "", ...verdicts].join("\n"));
  return [];
}

/** One line for each event that followed round trips, with the number of those trips and the time since the previous line. */
function tripsByEvent(link: SlowLink, { startedAt, ms }: Cost, events: readonly Event[]): string {
  const marks = events.map((event) => ({
    at: Date.parse(event.time),
    what: `${event.event} ${"step" in event && typeof event.step === "object" ? event.step.id : ""}`
      .trimEnd(),
  }));
  let from = startedAt;
  return [...marks, { at: startedAt + ms, what: "the exit" }].flatMap(({ at, what }) => {
    const trips = link.trips(from, at);
    const tookMs = Math.round(at - from);
    if (trips === 0) return [];
    from = at;
    return [`${`${trips}`.padStart(5)} round trips, ${`${tookMs}`.padStart(5)} ms, until ${what}`];
  }).join("\n");
}
