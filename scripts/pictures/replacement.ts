/**
 * Draws the plan of a replacement: one row for each step, and one lane for each node.
 *
 * @module
 */
import type { PlanDocument } from "../../src/report/plan_json.ts";
import { escaped, svg } from "./svg.ts";

type Step = PlanDocument["services"][number]["changes"][number]["steps"][number];
type Role = "voter" | "down" | "learner" | "none";

/** The role that the node in a step's id has after the step. */
const roleAfter: Readonly<Record<string, Role>> = {
  removes: "none",
  registersLearner: "learner",
  promotes: "voter",
};

const WIDTH = 784;
const ROW = 26;
const TOP = 84;
const FIRST_LANE = 440;
const LANE = 56;
const BAR = 50;

const STYLE = `
svg{--back:#fff;--text:#1f2328;--dim:#59636e;--rule:#d1d9e0;--voter:#aceebb;--down:#ffcecb;--learner:#fae17d}
@media(prefers-color-scheme:dark){
svg{--back:#161b22;--text:#e6edf3;--dim:#9198a1;--rule:#30363d;--voter:#1b5e30;--down:#8e2a27;--learner:#6e5410}}
text{font:13px system-ui,sans-serif;fill:var(--text)}.b{font-weight:bold}.dim{fill:var(--dim)}
.mid{text-anchor:middle}.end{text-anchor:end}.role{font-size:11px}line{stroke:var(--rule)}circle{fill:var(--text)}
.back{fill:var(--back)}.voter{fill:var(--voter)}.down{fill:var(--down)}.learner{fill:var(--learner)}`;

const text = (left: number, top: number, style: string, words: string): string =>
  `<text x="${left}" y="${top}"${style && ` class="${style}"`}>${escaped(words)}</text>`;

/** `before` has the role of each node before the first step. */
export function replacementSvg(
  title: string,
  before: Readonly<Record<string, Role>>,
  steps: readonly Step[],
): string {
  const roles = new Map(Object.entries(before));
  const laneOf = (node: string): number => FIRST_LANE + LANE * [...roles.keys()].indexOf(node);
  const row = (index: number, step: Step | undefined, labelled: readonly string[]): readonly string[] => {
    const y = TOP + index * ROW;
    const base = y + 17;
    const count = (...wanted: Role[]): number => [...roles.values()].filter((r) => wanted.includes(r)).length;
    const weight = labelled.length > 0 ? "b" : "";
    return [
      `<line x1="16" x2="${WIDTH - 16}" y1="${y}" y2="${y}"/>`,
      ...step ? [text(34, base, "dim end", `${index}`)] : [],
      text(44, base, weight, step?.title ?? "before"),
      ...[...roles].flatMap(([node, role]) => [
        ...role === "none" ? [] : [
          `<rect class="${role}" x="${laneOf(node) - BAR / 2}" y="${y}" width="${BAR}" height="${ROW}"/>`,
        ],
        ...labelled.includes(node)
          ? [text(laneOf(node), base, "mid role", role === "none" ? "removed" : role)]
          : [],
      ]),
      ...step && roles.has(step.on) ? [`<circle cx="${laneOf(step.on)}" cy="${y + ROW / 2}" r="4"/>`] : [],
      text(WIDTH - 24, base, `end ${weight}`.trim(), `${count("voter")} of ${count("voter", "down")}`),
    ];
  };
  const rows = [
    row(0, undefined, [...roles].flatMap(([node, role]) => role === "none" ? [] : [node])),
    ...steps.filter(({ skip }) => !skip).map((step, index) => {
      const role = roleAfter[step.effect];
      const [, node = ""] = step.id.split(":");
      if (role === undefined) return row(index + 1, step, []);
      if (!roles.has(node)) throw new Error(`The step ${step.id} names no node`);
      roles.set(node, role);
      return row(index + 1, step, [node]);
    }),
  ];
  return svg({
    title,
    width: WIDTH,
    height: TOP + rows.length * ROW + 16,
    style: STYLE,
    body: [
      text(16, 28, "b", title),
      text(
        16,
        48,
        "dim",
        "A dot marks the host that runs the step. Before each step, Quorate checks that the quorum survives it.",
      ),
      ...[...roles.keys()].map((node) => text(laneOf(node), TOP - 8, "mid b", node)),
      text(WIDTH - 24, TOP - 8, "end b", "healthy voters"),
      ...rows.flat(),
    ],
  });
}
