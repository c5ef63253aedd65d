/** Generates a config that ends with `# end`, and an edit of it. Its keys are in any order, so that any of them may be lost. */
import { Document, isSeq } from "yaml";
import type { WorkKind } from "../../src/model/policy/allowed_work.ts";
import type { Random } from "../../src/sim/random.ts";
import type { Subject } from "./subject.ts";

export interface Limits {
  readonly paused?: true;
  readonly readOnly?: string;
  readonly allow?: readonly WorkKind[];
  readonly window?: string;
}

export interface WrittenService {
  readonly members: readonly string[];
  readonly version?: string;
  readonly limits: Limits;
}

/** The simulated clock begins on a Tuesday, and a schedule lasts for hours. */
const CLOSED_WINDOW = "Sun 02:00-03:00";

const ALLOWED: readonly (readonly WorkKind[])[] = [[], ["restart"], ["rejoin"], ["restart", "rejoin"]];

export const generatedLimits = (random: Random): Limits => ({
  ...random.percent(15) && { paused: true },
  ...random.percent(15) && { readOnly: "another team manages it" },
  ...random.percent(40) && { allow: random.pick(ALLOWED) ?? [] },
  ...random.percent(40) && { window: CLOSED_WINDOW },
});

/** Changes the members or the version, or neither, and sometimes the limits. */
export function editOf(accepted: WrittenService, { target, model }: Subject, random: Random): WrittenService {
  const { members } = accepted;
  const free = target.nodes.map(({ name }) => name).filter((name) => !members.includes(name));
  const version = model.wanted?.find((wanted) => !model.versions[0]?.startsWith(wanted));
  const edits = [
    {},
    { members: shuffled(members, random).slice(0, members.length - 1) },
    { members: free.length > 0 ? [...members, ...free] : members.slice(0, 3) },
    { members: shuffled([...members.slice(1), ...free.slice(0, 1)], random) },
    { ...version !== undefined && { version } },
  ];
  return { ...accepted, ...random.pick(edits), ...random.percent(30) && { limits: generatedLimits(random) } };
}

export function textOf(
  { members, version, limits }: WrittenService,
  subject: Subject,
  random: Random,
): string {
  const inAnyOrder = (map: object) => Object.fromEntries(shuffled(Object.entries(map), random));
  const { service: name, nodes } = subject.target;
  const policy = inAnyOrder({ stabilize: "2s", joinTimeout: "1m", removalWindow: "5s", ...limits });
  const document = new Document({
    version: 1,
    nodes: Object.fromEntries(nodes.map(({ name, host, address }) => [name, { host, address }])),
    services: { [name]: { plugin: subject.plugin.name, ...inAnyOrder({ members, version, policy }) } },
    ...random.percent(50) && { alerts: { command: ["/bin/page", "--urgent"] } },
  });
  const list = document.getIn(["services", name, "members"]);
  if (isSeq(list)) list.flow = random.percent(25);
  return `# revision ${random.hex(8)}\n${document}# end\n`;
}

const shuffled = <T>(items: readonly T[], random: Random): readonly T[] =>
  items.map((item) => ({ item, rank: random.int(0, 1_000_000) })).sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
