/**
 * Turns the faults of the paths between running members into causes, each with its advice.
 *
 * @module
 */
import type { AdviceText } from "../../../model/advice/advice_text.ts";
import { type AdviceStep, advise, adviseAll } from "../../../model/advice/advise.ts";
import { nameAdvice } from "../../../model/network/network.ts";
import type { Observation } from "../../../model/facts/observation.ts";
import {
  faultOf,
  PATH_FAULTS,
  type PathCell,
  type PathFault,
  type PathMatrix,
} from "../../../model/network/path_matrix.ts";
import type { FailedTest } from "../../../model/problems/problem.ts";
import { pathFindings } from "../../../report/path_matrix.ts";

const listOf = <Item>(items: readonly Item[], text: (item: Item) => string | number): string =>
  [...new Set(items.map(text))].sort().join(", ");

const endsOf = (cells: readonly PathCell[]): readonly string[] =>
  [...new Set(cells.flatMap(({ from, to }) => [from, to]))].sort();

const failedPorts = ({ ports }: PathCell): readonly number[] =>
  ports.filter(({ state, listensOn }) => state === "blocked" || listensOn !== undefined).map(({ port }) =>
    port
  );

const portsOf = (cells: readonly PathCell[]): string => listOf(cells.flatMap(failedPorts), (port) => port);

const ADVICE: Readonly<Record<PathFault, (cells: readonly PathCell[]) => AdviceText>> = {
  name: nameAdvice,
  route: (cells) =>
    advise({ give: [listOf(cells, ({ from }) => from), `a route to ${listOf(cells, ({ to }) => to)}`] }),
  blocked: (cells) => advise({ open: `TCP port ${portsOf(cells)} between ${endsOf(cells).join(", ")}` }),
  closed: (cells) =>
    advise({ listenOn: [listOf(cells, ({ to }) => to), portsOf(cells)] }, "and", { restart: "there" }),
  size: (cells) => advise({ correct: `the MTU or the packet filter between ${endsOf(cells).join(", ")}` }),
};

/**
 * Reports only the first kind of fault that occurs, because it may cause the others. A client port is no cause, because a
 * member that is blocked for clients still votes.
 */
export function pathProblems(matrix: PathMatrix, seen: Observation): readonly FailedTest[] {
  const cells = matrix.cells.map((cell) => ({
    ...cell,
    ports: cell.ports.filter(({ use }) => use === "peer"),
  }));
  const fault = PATH_FAULTS.find((kind) => cells.some((cell) => faultOf(cell) === kind));
  if (fault === undefined) return [];
  const faulty = cells.filter((cell) => faultOf(cell) === fault);
  const findings = pathFindings({ ...matrix, cells }).filter((finding) => finding.fault === fault);
  const misdirected = fault === "name" ? [] : faulty.filter((cell) => leadsElsewhere(cell, seen));
  const toRestart = misdirected.length > 0 ? misdirected.map(({ from }) => from) : faulty.map(({ to }) => to);
  const otherwise = misdirected.length > 0 ? redirection(misdirected) : undefined;
  const advice = advise(ADVICE[fault](faulty), ".", fault === "blocked" && clientPortsNote(matrix));
  return [{
    nodes: endsOf(faulty),
    certainty: "proven",
    evidence: [
      ...findings.slice(0, MOST_FINDINGS).map(({ text }) => text),
      ...findings.length > MOST_FINDINGS ? ["further paths fail likewise"] : [],
    ].join("; "),
    unblock: otherwise === undefined ? advice : advise(
      otherwise,
      "alternatively",
      { correct: "it in the member list", on: listOf(misdirected, ({ from }) => from) },
      "and",
      { restart: "there" },
    ),
    preconditions: faulty.flatMap((cell) =>
      failedPorts(cell).map((port) => ({ kind: "portOpen", node: cell.to, from: cell.from, port } as const))
    ),
    ...(misdirected.length > 0 || fault === "closed") &&
      { effect: { does: "restarts", nodes: [...new Set(toRestart)], ...otherwise && { otherwise } } },
  }];
}

const MOST_FINDINGS = 2;

function clientPortsNote({ cells }: PathMatrix): AdviceStep | undefined {
  const blocked = cells.flatMap(({ ports }) => ports)
    .filter(({ use, state }) => use !== "peer" && state === "blocked");
  if (blocked.length === 0) return undefined;
  const ports = listOf(blocked, ({ port }) => port);
  const isOne = blocked.every(({ port }) => port === blocked[0]?.port);
  return { note: `the client ${isOne ? `port ${ports} is` : `ports ${ports} are`} blocked too` };
}

/**
 * Whether the member uses an address that its peer's host does not have. Behind NAT that is correct, so the advice
 * names both possible fixes.
 */
function leadsElsewhere({ to, resolved }: PathCell, { nodes }: Observation): boolean {
  const addresses = nodes[to]?.addresses?.all;
  return Boolean(resolved) && addresses !== undefined && !addresses.includes(resolved ?? "");
}

function redirection(cells: readonly PathCell[]): AdviceText {
  const all = cells.map(({ address, to }) => advise({ leadTo: [address, to] })).sort();
  return advise(adviseAll(all), ":", { note: "that host does not have that address" });
}
