/**
 * The story: a cluster is formed, grows, loses a process, a disk and a host, and shrinks, while a client writes.
 *
 * @module
 */
import type { Line } from "../../src/report/lines.ts";
import { count } from "../../src/report/format.ts";
import { duration } from "../../src/model/text/duration.ts";
import type { Stage, Wish } from "./stage.ts";

interface Act {
  readonly title: string;
  readonly intro: (words: Stage["words"]) => string;
  /** Injects a fault, and may return a text about it. */
  readonly harm?: (stage: Stage) => Promise<string | void>;
  readonly wish?: Wish;
}

const all = ["n1", "n2", "n3", "n4", "n5", "n6"];

/** The client writes to n1 first, so each fault hits the member that it is using. */
const acts: readonly Act[] = [
  {
    title: "bootstrap",
    intro: () => "The config lists n1, n2 and n3 as members. All hosts are empty.",
    wish: { nodes: all, members: ["n1", "n2", "n3"] },
  },
  {
    title: "grow to five",
    intro: ({ join }) =>
      `n4 and n5 are added to \`members:\`. Each joins as ${join}, and votes once it is in sync.`,
    wish: { nodes: all, members: ["n1", "n2", "n3", "n4", "n5"] },
  },
  {
    title: "a process crashes",
    intro: () => "The service on n1 is killed with SIGKILL.",
    harm: (stage) => stage.kill("n1"),
  },
  {
    title: "a host is reinstalled",
    intro: ({ wiped }) => `n2 boots from a new, empty disk. ${wiped}.`,
    harm: (stage) => stage.reinstall("n2"),
  },
  {
    title: "a host is lost",
    intro: () => "n3 loses power for good. n6 takes its place under `members:`.",
    harm: (stage) => stage.powerOff("n3"),
    wish: { nodes: all, members: ["n1", "n2", "n4", "n5", "n6"] },
  },
  {
    title: "shrink to three",
    intro: () => "n4 and n5 are removed from `members:`, and the lost n3 from `nodes:`.",
    wish: { nodes: all.filter((n) => n !== "n3"), members: ["n1", "n2", "n6"] },
  },
];
const [last] = acts.slice(-1);

/** Plays all acts, and throws if one fails. `print` puts lines on standard output. */
export async function play(stage: Stage, print: (lines: readonly Line[]) => void): Promise<void> {
  const began = performance.now();
  for (const [i, { title, intro, harm, wish }] of acts.entries()) {
    print([[], [["bold", `━━ ${i + 1} of ${acts.length}: ${title} ━━`]], [intro(stage.words)]]);
    const said = await harm?.(stage);
    if (said) print(said.split("\n").map((line): Line => [line]));
    // Nothing can be planned until the members have elected a leader.
    await stage.goesOn();
    if (wish !== undefined) stage.desire(wish);
    print([[], [["bold", "$ quorate plan"]]]);
    await stage.plan();
    print([[], [["bold", "$ quorate apply"]]]);
    await stage.apply();
    print([[], [["bold", "$ quorate status"]]]);
    await stage.status();
    if (i === 0) print([[], [await stage.write(["n1", "n2", "n3"])]]);
  }
  const [witness = ""] = last?.wish?.members ?? [];
  print([[], [["bold", "━━ result ━━"]], [
    "The members match the config. In production, a timer runs this command every minute:",
  ]]);
  print([[["bold", "$ quorate apply"], ["dim", "   (no output, exit code 0)"]]]);
  await stage.rest();
  const { acknowledged, failed, lost, stallMs } = await stage.judge(witness);
  print(
    (await stage.witness(witness)).split("\n").map((line, i): Line => i === 0 ? [["bold", line]] : [line]),
  );
  print([
    [],
    [
      "The client: ",
      ["green", `${count(acknowledged, "write")} acknowledged`],
      `, ${failed} failed (${stage.words.failed}), `,
      [lost.length === 0 ? "green" : "red", `${lost.length} lost`],
      `; the longest stall was ${duration(stallMs)}.`,
    ],
    [`The demo took ${duration(performance.now() - began)}.`],
  ]);
  if (lost.length > 0) throw new Error(`Acknowledged writes were lost: ${lost.join(", ")}`);
}
