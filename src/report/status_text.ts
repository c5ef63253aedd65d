/**
 * `status` for a person: the members, the nodes, and what to look after.
 *
 * @module
 */
import { quorumText } from "../model/quorum.ts";
import { noticeBlock, refusalBlock } from "./blocks.ts";
import { firstOf, isSaid } from "./top_problems.ts";
import { blank, columns, type Line, type Span, type Style } from "./lines.ts";
import { noticesOf } from "./notices.ts";
import { caseOf, type Looked, membersOf, type MemberStatus, refusalsOf, unitText } from "./status.ts";
import { bytes, stateOf, stateText } from "./format.ts";

/** One service, what is wrong with it first; `verbose` shows minor notices, too. */
export function statusText({ plugin, target, seen, verdict }: Looked, verbose = false): readonly Line[] {
  const { first, rest } = firstOf(seen, refusalsOf(verdict));
  const refusals = [...first, ...rest];
  const notices = noticesOf(seen, target.policy, verbose).filter((n) => !isSaid(n, refusals));
  const state = stateOf(seen.state, refusals);
  const known = seen.members.length > 0 || seen.state === "never-formed";
  return [
    [
      ["bold", `${seen.service} (${plugin}): `],
      [quorumStyle[state], stateText(state)],
      seen.quorum.voters === 0 ? "" : `, ${quorumText(seen.quorum)}`,
    ],
    ...(refusals.length === 0 ? [] : [blank, ...refusalBlock(refusals), blank]),
    [
      ["dim", "  case     "],
      verdict.kind === "steady" && first.length > 0 ? "nothing to change" : caseOf(verdict),
      ...whatFor(verdict),
    ],
    ...(seen.clusterId === undefined ? [] : [[["dim", "  cluster  "], seen.clusterId] as const]),
    blank,
    ...columns([
      head("MEMBER", "NODE", "ID", "ROLE", "HEALTH", "VERSION", ""),
      ...membersOf(target, seen).map((m) => memberRow(m, known)),
    ], "  "),
    blank,
    ...columns([
      head("NODE", "SSH", "UNIT", "DATA", "DISK FREE"),
      ...target.nodes.map(({ name }): readonly Span[] => {
        const facts = seen.nodes[name];
        return [
          name,
          facts?.reached ? "ok" : ["red", facts?.trouble?.code ?? "unreachable"],
          unitText(facts),
          facts?.data.state ?? "unknown",
          facts?.disk === undefined ? dash : bytes(facts.disk.freeBytes),
        ];
      }),
    ], "  "),
    ...(notices.length === 0 ? [] : [blank, ...noticeBlock(notices)]),
  ];
}

const dash: Span = ["dim", "-"];
const head = (...names: readonly string[]): readonly Span[] => names.map((name) => ["dim", name]);
const quorumStyle = { held: "green", lost: "red", "never-formed": "cyan", unknown: "yellow" } as const;
const healthStyle: Readonly<Record<MemberStatus["health"], Style>> = {
  healthy: "green",
  unhealthy: "red",
  unknown: "yellow",
};

const whatFor = (verdict: Looked["verdict"]): readonly Span[] =>
  verdict.kind === "wait" ? [`: ${verdict.why}`] : [];

/** `known`: the member list was read, or there is no cluster yet. */
function memberRow(m: MemberStatus, known: boolean): readonly Span[] {
  const remarks = [
    ...(m.recorded && m.name === "" ? ["never started"] : []),
    ...(m.recorded ? [] : [known ? "not a member yet" : "unknown: no member list"]),
    ...(m.diverged ? ["data has diverged"] : []),
    ...(m.desired || m.role === "observer" ? [] : ["to be removed"]),
  ];
  return [
    m.name === "" ? dash : m.name,
    m.node ?? dash,
    m.id ?? dash,
    m.role === null ? dash : m.leader ? `${m.role}, leader` : m.role,
    m.recorded ? [healthStyle[m.health], m.health] : dash,
    m.version ?? dash,
    ["yellow", remarks.join(", ")],
  ];
}
