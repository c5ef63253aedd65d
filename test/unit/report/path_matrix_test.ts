/** The findings of a matrix of paths, and which resolution of a name counts as wrong. */
import assert from "node:assert/strict";
import { expectedAddress } from "../../../src/engine/probes/path_matrix.ts";
import type { PathCell, PathMatrix } from "../../../src/model/network/path_matrix.ts";
import { plainText } from "../../../src/report/lines.ts";
import { pathFindings, pathMatrixText } from "../../../src/report/path_matrix.ts";

const nodes = ["n1", "n2", "n3"];
const blocked = { ports: [{ port: 2380, use: "peer", state: "blocked", why: "timed out" }] } as const;

/** A working network, except for the cells that are given, by keys such as "n1>n2". */
const matrixWith = (changes: Readonly<Record<string, Partial<PathCell>>>): PathMatrix => ({
  nodes,
  cells: nodes.flatMap((from) =>
    nodes.map((to): PathCell => ({
      from,
      to,
      address: to,
      resolved: `10.0.0.${to.slice(1)}`,
      ports: [{ port: 2380, use: "peer", state: "open" }],
      fullSize: { state: "ok", bytes: 1500 },
      ...changes[`${from}>${to}`],
    }))
  ),
});

Deno.test("unknown results, closed ports and a node's own name on loopback are no findings", () => {
  const matrix = matrixWith({
    "n1>n1": { resolved: "127.0.1.1" },
    "n1>n2": { fullSize: { state: "unknown" } },
    "n1>n3": { ports: [{ port: 2380, use: "peer", state: "closed" }] },
  });
  assert.deepEqual(pathFindings(matrix), []);
  assert.match(
    plainText(pathMatrixText(matrix)[1] ?? []),
    /from n1 +127.0.1.1 +10.0.0.2 ok \(full size unknown\) +10.0.0.3 ok \(1500 B, no listener\)/,
  );
});

Deno.test("the findings of a node put causes first, and leave out consequences and other nodes' paths", () => {
  const matrix = matrixWith({
    "n1>n2": blocked,
    "n1>n3": { fullSize: { state: "lost", bytes: 1500 } },
    "n2>n3": blocked,
    "n3>n1": { ...blocked, resolved: null },
    "n3>n2": { ...blocked, noRoute: "blackhole 10.0.0.2" },
  });
  assert.deepEqual(pathFindings(matrix, "n3").map(({ text }) => text.split(/[;,]/)[0]), [
    "the name n1 of n1 does not resolve on n3",
    "n3 has no route to n2 (10.0.0.2): blackhole 10.0.0.2",
    "packets of 1500 bytes from n1 to n3 (10.0.0.3) are lost",
  ]);
});

Deno.test("a blocked path says whether the other direction works, and guesses no cause", () => {
  const texts = (changes: Parameters<typeof matrixWith>[0]) =>
    pathFindings(matrixWith(changes)).map((f) => f.text);
  assert.deepEqual(texts({ "n1>n3": blocked, "n2>n3": blocked }), [
    "n1, n2 cannot connect to n3 (10.0.0.3): port 2380 timed out; the other direction works",
  ]);
  const [both] = pathFindings(matrixWith({ "n1>n3": blocked, "n3>n1": blocked }));
  assert.match(both?.text ?? "", /timed out$/);
});

Deno.test("a name is wrong where it leads to another host than on the other nodes", () => {
  /** What each node should get for n3, if the nodes get `answers` and n3 has the addresses `own`. */
  const expected = (answers: readonly string[], own: readonly string[]) => {
    const all = answers.map((resolved, i) =>
      ({ from: `n${i + 1}`, to: "n3", address: "n3", resolved, fullSize: { state: "unknown" } }) as const
    );
    return all.map((pair) => expectedAddress(pair, all, own) ?? "-").join(" ");
  };
  assert.equal(expected(["10.0.0.9", "10.0.0.3", "127.0.1.1"], ["10.0.0.3"]), "10.0.0.3 - -");
  assert.equal(expected(["10.0.0.9", "10.0.0.3", "10.0.0.3"], []), "10.0.0.3 - -");
  assert.equal(
    expected(["10.0.1.3", "10.0.0.3", "10.0.0.3"], ["10.0.0.3", "10.0.1.3"]),
    "- - -",
    "two networks",
  );
  assert.equal(expected(["192.0.2.3", "192.0.2.3", "10.0.0.3"], ["10.0.0.3"]), "- - -", "NAT");
});

Deno.test("a refused port that the member should have open is not shown as ok", () => {
  const ports = [{ port: 3888, use: "peer", state: "closed", listensOn: ["127.0.1.1:3888"] }] as const;
  assert.match(
    plainText(pathMatrixText(matrixWith({ "n1>n3": { ports } }))[1] ?? []),
    /10.0.0.3 3888 refused/,
  );
});
