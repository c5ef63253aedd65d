/**
 * No interference: with an edit that is held back, any faults end with the same members, settings and versions as
 * without that edit. The oracle is a twin world, which has the same hold and the same faults, but not the edit.
 *
 * `exceptions.ts` has the other end states that are right.
 *
 * `deno run -A test/sim/interference/property.ts SERVICE FIRST [LAST]` plays a range of seeds, and prints the simplest
 * form of each story that fails. For a single seed, it also prints the traces of both worlds. `--unshrunk`
 * prints the stories as they were drawn.
 */
import { reportFigures } from "../../figures.ts";
import { exceptions, type Twins, withValuesOfPeers } from "./exceptions.ts";
import { type EndState, Play } from "./play.ts";
import { isKindName, kinds } from "./services.ts";
import { simpler, type Story, storyOf, textOf } from "./story.ts";

export interface Judged extends Twins {
  /** Empty if the property holds. */
  readonly differences: readonly string[];
  /** The exception under which it holds, if it needs one. */
  readonly exception?: string;
}

function differencesOf(twin: EndState, edited: EndState): readonly string[] {
  return [...new Set([...Object.keys(twin), ...Object.keys(edited)])].sort().flatMap((node) => {
    const [expected = { member: "no member" }, found = { member: "no member" }] = [twin[node], edited[node]];
    const keys = expected.member === found.member ? Object.keys(expected) : ["member"];
    return keys.filter((key) => expected[key] !== found[key])
      .map((key) => `${node} ${key}: ${found[key]}, not ${expected[key]}`);
  });
}

export async function judge(story: Story): Promise<Judged> {
  const twin = await new Play(story, []).play();
  const edited = await new Play(story, story.edits).play();
  const judged = { story, twin, edited };
  const violations = [twin, edited].flatMap((play) => {
    const { violation } = play.world;
    const where = play === twin ? "without the edit" : "with the edit";
    return violation === undefined ? [] : [`${where}, "${violation.invariant}": ${violation.story}`];
  });
  if (violations.length > 0) return { ...judged, differences: violations };

  const found = edited.endState();
  const differences = differencesOf(twin.endState(), found);
  if (differences.length === 0) return { ...judged, differences };
  for (const [exception, endStateOf] of Object.entries(exceptions)) {
    const expected = await endStateOf(judged);
    if (expected === undefined) continue;
    const rest = differencesOf(withValuesOfPeers(story, expected, found), found);
    if (rest.length === 0) return { ...judged, differences: [], exception };
  }
  return { ...judged, differences };
}

/** Simplifies a story for as long as it fails. */
export async function shrunk(failure: Judged): Promise<Judged> {
  for (const story of simpler(failure.story)) {
    const judged = await judge(story);
    if (judged.differences.length > 0) return await shrunk(judged);
  }
  return failure;
}

export const reportOf = ({ story, differences, twin, edited }: Judged): string =>
  [
    `${story.kind} ${story.seed}: ${textOf(story)}`,
    `  without the edit: ${twin.changes.join(", ") || "no change"}`,
    `  with the edit:    ${edited.changes.join(", ") || "no change"}`,
    ...differences.map((difference) => `  ! ${difference}`),
  ].join("\n");

if (import.meta.main) {
  const [name = "", first = "1", last = first] = Deno.args.filter((arg) => !arg.startsWith("--"));
  if (!isKindName(name)) throw new RangeError(`Name one of ${Object.keys(kinds).join(", ")}`);
  let violations = 0;
  const excepted: string[] = [];
  for (let seed = Number(first); seed <= Number(last); seed++) {
    const played = await judge(storyOf(name, seed));
    const hasFailed = played.differences.length > 0;
    const judged = hasFailed && !Deno.args.includes("--unshrunk") ? await shrunk(played) : played;
    if (first === last) {
      console.log(["WITHOUT THE EDIT", ...judged.twin.world.trace].join("\n"));
      console.log(["WITH THE EDIT", ...judged.edited.world.trace].join("\n"));
    }
    if (hasFailed || first === last) console.log(reportOf(judged));
    if (hasFailed) violations++;
    if (played.exception !== undefined) excepted.push(played.exception);
  }
  for (const [exception, { length }] of Map.groupBy(excepted, String)) console.log(`${exception}: ${length}`);
  console.log(`violations: ${violations}`);
  reportFigures({ seeds: Number(last) - Number(first) + 1 });
  Deno.exit(violations === 0 ? 0 : 1);
}
