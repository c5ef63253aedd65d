/**
 * The paths between the members as text: a matrix, and one line for each fault.
 *
 * @module
 */
import {
  cellOf,
  faultOf,
  isAnswered,
  PATH_FAULTS,
  type PathCell,
  type PathFault,
  type PathMatrix,
} from "../model/network/path_matrix.ts";
import { columns, type Line, type Span } from "./lines.ts";

/** One fault, with all paths that have it. */
interface PathFinding {
  readonly fault: PathFault;
  /** What was measured. */
  readonly text: string;
}

/** A path in a few words, such as "10.0.0.2 ok (1500 B)". */
export function pathCellText(cell: PathCell): Span {
  const { from, to, resolved, ports, fullSize } = cell;
  const at = (text: string): string => resolved ? `${resolved} ${text}` : text;
  if (from === to) return ["dim", resolved ?? "-"];
  switch (faultOf(cell)) {
    case "name":
      return ["red", resolved === null ? "unknown name" : at("wrong address")];
    case "route":
      return ["red", at("no route")];
    case "blocked":
      return ["red", at(blockedPorts(cell))];
    case "closed":
      return ["red", at(`${closedPorts(cell)} refused`)];
    case "size":
      return ["red", at(`loses ${fullSize.bytes} B`)];
  }
  if (!isAnswered(cell)) return ["dim", at("unknown")];
  const isIdle = ports.length > 0 && ports.every(({ state }) => state === "closed");
  const size = fullSize.state === "ok" ? `${fullSize.bytes} B` : "full size unknown";
  return [isIdle ? "yellow" : "green", at(`ok (${size}${isIdle ? ", no listener" : ""})`)];
}

/** The connection results that need a verb to follow a port number in a sentence. */
const PREDICATES: Readonly<Record<string, string>> = {
  "a loopback address": "is at a loopback address",
  "unknown name": "is at an unknown name",
};

/** Lists the blocked ports with their errors, such as "2380, 2379 timed out". */
const blockedPorts = ({ ports }: PathCell): string =>
  [...Map.groupBy(ports.filter(({ state }) => state === "blocked"), ({ why }) => why)]
    .map(([why, same]) => `${same.map(({ port }) => port).join(", ")} ${PREDICATES[why ?? ""] ?? why}`).join(
      "; ",
    );

const closedPorts = ({ ports }: PathCell): string =>
  ports.filter(({ listensOn }) => listensOn !== undefined).map(({ port }) => port).join(", ");

/** The matrix as a table. The first row is the heading, and each further row shows the paths from one node. */
const pathRows = (matrix: PathMatrix): readonly (readonly Span[])[] => [
  ["PATH", ...matrix.nodes.map((to) => `TO ${to}`)].map((name): Span => ["dim", name]),
  ...matrix.nodes.map((from) => [
    `from ${from}`,
    ...matrix.nodes.map((to): Span => {
      const cell = cellOf(matrix, from, to);
      return cell === undefined ? ["dim", "-"] : pathCellText(cell);
    }),
  ]),
];

/** The matrix as lines. */
export const pathMatrixText = (matrix: PathMatrix, indent = "  "): readonly Line[] =>
  columns(pathRows(matrix), indent);

/** The faults of the paths from and to `node`, or of all paths. The likeliest cause comes first. */
export function pathFindings(matrix: PathMatrix, node?: string): readonly PathFinding[] {
  const own = matrix.cells.filter(({ from, to }) => node === undefined || from === node || to === node);
  return PATH_FAULTS.flatMap((fault) => {
    const cells = own.filter((cell) => faultOf(cell) === fault && !isConsequence(matrix, cell));
    return statements[fault](cells, matrix).map((text) => ({ fault, text }));
  });
}

/**
 * Whether this fault only follows from a missing route in the other direction. The answers are then lost, so
 * connections in this direction time out too.
 */
function isConsequence(matrix: PathMatrix, cell: PathCell): boolean {
  const back = cellOf(matrix, cell.to, cell.from);
  return faultOf(cell) === "blocked" && back !== undefined && faultOf(back) === "route";
}

const each = (cells: readonly PathCell[], of: (cell: PathCell) => string | undefined): string =>
  [...new Set(cells.map(of))].join(", ");
const sources = (cells: readonly PathCell[]): string => each(cells, ({ from }) => from);
const targets = (cells: readonly PathCell[]): string =>
  isBetweenAll(cells)
    ? "each other"
    : each(cells, ({ to, resolved, address }) => `${to} (${resolved ?? address})`);

/** Whether these cells cover all paths between their nodes, in both directions. */
function isBetweenAll(cells: readonly PathCell[]): boolean {
  const { size } = new Set(cells.flatMap(({ from, to }) => [from, to]));
  return cells.length === size * (size - 1);
}

/** Makes one sentence of the paths that have the same `detail`, and the same source, the same target, or the same nodes at both ends. */
function grouped(
  cells: readonly PathCell[],
  detail: (cell: PathCell) => string,
  sentence: (same: readonly PathCell[], detail: string) => string,
): readonly string[] {
  const [first] = cells;
  if (first !== undefined && isBetweenAll(cells) && cells.every((cell) => detail(cell) === detail(first))) {
    return [sentence(cells, detail(first))];
  }
  const count = (cell: PathCell, end: "from" | "to"): number =>
    cells.filter((other) => other[end] === cell[end] && detail(other) === detail(cell)).length;
  const groups = Map.groupBy(cells, (cell) => {
    const end = count(cell, "from") > count(cell, "to") ? "from" : "to";
    return `${end} ${cell[end]} ${detail(cell)}`;
  });
  return [...groups.values()].toSorted((a, b) => b.length - a.length)
    .map((same) => sentence(same, each(same, detail)));
}

const resolution = ({ to, address, resolved }: PathCell): string =>
  `the name ${address} of ${to} ${resolved === null ? "does not resolve" : `resolves to ${resolved}`}`;
const otherResolution = ({ expected }: PathCell): string =>
  expected === undefined ? "" : `, but to ${expected} on other members`;

const statements: Readonly<
  Record<PathFault, (cells: readonly PathCell[], matrix: PathMatrix) => readonly string[]>
> = {
  name: (cells) =>
    grouped(
      cells,
      (cell) => resolution(cell) + otherResolution(cell),
      (same) => `${each(same, resolution)} on ${sources(same)}${each(same, otherResolution)}`,
    ),
  route: (cells) =>
    [...Map.groupBy(cells, ({ from }) => from)].map(([from, same]) =>
      `${from} has no route to ${targets(same)}: ${each(same, ({ noRoute }) => noRoute)}`
    ),
  blocked: (cells, matrix) =>
    grouped(cells, blockedPorts, (same, ports) => {
      const isOneWay = same.every(({ from, to }) => {
        const back = cellOf(matrix, to, from);
        return back !== undefined && isAnswered(back) && (faultOf(back) ?? "size") === "size";
      });
      const failure = `${sources(same)} cannot connect to ${targets(same)}: port ${ports}`;
      return isOneWay ? `${failure}; the other direction works` : failure;
    }),
  closed: (cells) =>
    [...Map.groupBy(cells, ({ to }) => to)].map(([to, same]) => {
      const sockets = same[0]?.ports.find(({ listensOn }) => listensOn)?.listensOn ?? [];
      const listens = sockets.length === 0 ? "on no port" : `on ${sockets.join(", ")}`;
      return `${targets(same)} refuses connections to port ${each(same, closedPorts)} from ${
        sources(same)
      }; ` +
        `the process on ${to} listens ${listens}`;
    }),
  size: (cells) =>
    grouped(
      cells,
      ({ fullSize }) => `${fullSize.bytes}`,
      (same, bytes) =>
        `packets of ${bytes} bytes from ${sources(same)} to ${targets(same)} are lost, but small ones arrive`,
    ),
};
