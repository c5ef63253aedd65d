/**
 * Generated schedules of pauses, ends, absent hosts, lost state directories and reverted disks. The judge knows no serial
 * numbers: it only follows which place has heard of which pause, and of which end.
 *
 * Run `deno run -A test/sim/pause/schedule.ts FIRST LAST` to play more seeds.
 *
 * @module
 */
import type { Mark } from "../../../src/sim/host.ts";
import type { SimulatedManager } from "../../../src/sim/manager.ts";
import { PauseSite } from "./site.ts";

export const invariants = {
  obeyed: "a run obeys each pause that it can know of, unless an operator has ended that very pause",
  ended: "no pause returns after its end",
  named: "the command names the nodes that lack its result",
} as const;

const STORIES = 20;
/** Single events, and the sequences in which a host misses an end, or an operator misses the newer serial numbers. */
const CHOICES = [
  ...["pause", "resume", "run", "run", "move", "move", "lose", "image", "revert"].map((kind) => [kind]),
  ["pause", "move", "resume", "return", "run"],
  ["resume", "move", "lose", "pause", "return", "run"],
];

/** What a place has heard of, such as "pause 3" and "end of pause 3". */
type News = ReadonlySet<string>;

const openIn = (news: News): readonly string[] =>
  [...news].filter((one) => one.startsWith("pause") && !news.has(`end of ${one}`));

export interface Played {
  readonly violation: string | undefined;
  readonly trace: readonly string[];
  /** The runs that were paused, and those that were free although a place had only the news of a pause. */
  readonly pausedRuns: number;
  readonly runsPastOldPause: number;
}

export async function playPauses(seed: number): Promise<Played> {
  const site = await PauseSite.formed(seed);
  const { random, world, members } = site;
  // No clock may take part in the order.
  site.second.clockMs += random.int(-600_000, 600_000);
  const heard = new Map<string, News>();
  const images: { node: string; mark: Mark | undefined; news: News }[] = [];
  const trace: string[] = [];
  let answering = members;
  let manager = site.first;
  let [pausedRuns, runsPastOldPause] = [0, 0];
  const newsOf = (place: string): News => heard.get(place) ?? new Set();
  const placesOf = ({ name }: SimulatedManager) => [name, ...answering];

  /** Plays one event, and returns the invariant that it violates. */
  async function next(kind: string, at: number): Promise<string | undefined> {
    // A management node that is used for a while leaves the other one behind.
    if (random.percent(20)) manager = manager === site.first ? site.second : site.first;
    const node = random.pick(members) ?? "";
    const known = new Set(placesOf(manager).flatMap((place) => [...newsOf(place)]));
    const tell = (...more: readonly string[]): void =>
      placesOf(manager).forEach((place) => heard.set(place, known.union(new Set(more))));
    trace.push(`${at}: ${kind} (${manager.name}, ${node}), while [${answering}] answer`);
    switch (kind) {
      case "pause":
      case "resume": {
        const { lacking } = await (kind === "pause" ? site.pause(manager) : site.resume(manager));
        tell(...openIn(known).map((pause) => `end of ${pause}`), ...kind === "pause" ? [`pause ${at}`] : []);
        const away = members.filter((name) => !answering.includes(name));
        return lacking.map(({ node }) => node).join() === away.join() ? undefined : invariants.named;
      }
      case "run": {
        const isDue = openIn(known).length > 0;
        if (isDue) pausedRuns++;
        else if (placesOf(manager).some((place) => openIn(newsOf(place)).length > 0)) runsPastOldPause++;
        const { isPaused, changes } = await site.apply(manager);
        tell();
        if (isDue) return isPaused && changes.length === 0 ? undefined : invariants.obeyed;
        return isPaused ? invariants.ended : undefined;
      }
      case "return":
      case "move": {
        const chance = kind === "return" ? 100 : random.pick([0, 50, 50]) ?? 0;
        answering = members.filter(() => random.percent(chance));
        site.answering(...answering);
        return undefined;
      }
      case "lose":
        manager.pauses = undefined;
        heard.delete(manager.name);
        return undefined;
      case "image":
        images.push({ node, mark: world.host(node).marks.get("pause"), news: newsOf(node) });
        return undefined;
      default: {
        const image = random.pick(images);
        if (image === undefined) return undefined;
        const { marks } = world.host(image.node);
        if (image.mark === undefined) marks.delete("pause");
        else marks.set("pause", image.mark);
        heard.set(image.node, image.news);
        return undefined;
      }
    }
  }

  let violation: string | undefined;
  const kinds = Array.from({ length: STORIES }, () => random.pick(CHOICES) ?? []).flat();
  for (const [at, kind] of kinds.entries()) violation ??= await next(kind, at);
  return { violation, trace, pausedRuns, runsPastOldPause };
}

if (import.meta.main) {
  const [first = 1, last = first] = Deno.args.map(Number);
  for (let seed = first; seed <= last; seed++) {
    const { violation, trace } = await playPauses(seed);
    if (violation === undefined) continue;
    console.log(`${trace.join("\n")}\nseed ${seed}: ${violation}`);
    Deno.exit(1);
  }
}
