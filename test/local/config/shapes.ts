/** Configs that grow in one direction. Each shape makes the files of a folder, of a size proportional to `n`. */
const times = (n: number, one: (index: number) => string, between = ""): string =>
  Array.from({ length: n }, (_, i) => one(i)).join(between);

const nodes = (n: number, prefix = "h"): string =>
  `nodes:\n${times(n, (i) => `  n${i}: { host: ${prefix}${i}.example }\n`)}`;
const service = (more = "", members = "n0, n1, n2"): string =>
  `services:\n  s: { plugin: etcd, members: [${members}]${more} }\n`;
const small = (more = ""): string => `version: 1\n${nodes(3)}${service(more)}`;
const fleet = (n: number, more: (index: number) => string, prefix = "h"): string =>
  `version: 1\n${nodes(3 * n, prefix)}services:\n` +
  times(
    n,
    (i) =>
      `  ${prefix}${i}: { plugin: etcd, members: [n${3 * i}, n${3 * i + 1}, n${3 * i + 2}]${more(i)} }\n`,
  );
const keys = (n: number, between: string): string => times(n, (i) => `k${i}: v`, between);
const long = (n: number, piece: string): string => piece.repeat(10 * n);

export const shapes: Readonly<Record<string, (n: number) => string | readonly string[]>> = {
  "keys of one map": (n) => `${small()}x-a:\n  ${keys(n, "\n  ")}\n`,
  "keys on one line": (n) => `${small()}x-a: { ${times(n, (i) => `"k${i}": "v"`, ", ")} }`,
  "items of one list": (n) => `${small()}x-a: [${long(n, "a,")}]\n`,
  "items of an ordered map": (n) => `${small()}x-a: !!omap\n- ${keys(n, "\n- ")}\n`,
  "comments with CR line ends": (n) => small() + "# a\r".repeat(n),
  "nodes": (n) => `version: 1\n${nodes(n)}${service()}`,
  "nodes and key files": (n) =>
    `version: 1\nssh: { identityFiles: [${times(n, (i) => `k${i}`, ", ")}] }\n${nodes(n)}${service()}`,
  "members": (n) => `version: 1\n${nodes(n)}${service("", times(n, (i) => `n${i}`, ", "))}`,
  "services": (n) => fleet(n, () => ""),
  "services with options of their own": (n) => fleet(n, (i) => `, options: { dataDir: /var/lib/e${i} }`),
  "services with warnings": (n) => fleet(n, () => ", policy: { backup: false }"),
  "services that clash": (n) =>
    `version: 1\n${nodes(3)}services:\n${
      times(n, (i) => `  s${i}: { plugin: etcd, members: [n0, n1, n2] }\n`)
    }`,
  "services that merge one anchor": (n) =>
    `x-p: &p { paused: true }\n${fleet(n, () => ", policy: { <<: *p, moveAll: true }")}`,
  "anchors and aliases": (n) => `${small()}x-a:\n${times(n, (i) => `- &a${i} [v]\n- [*a${i}]\n`)}`,
  "maps merged into one": (n) =>
    `x-a:\n${times(n, (i) => `- &a${i} { k${i}: 1 }\n`)}` +
    small(`, policy: { <<: [${times(n, (i) => `*a${i}`, ", ")}] }`),
  "aliases of their own map": (n) => `version: 1\nnodes: &n\n${times(n, (i) => `  n${i}: *n\n`)}${service()}`,
  "aliases without anchor": (n) => `x-a:\n${"- *a\n".repeat(n)}`,
  "unknown keys": (n) => `${small()}${keys(n, "\n")}\n`,
  "unknown members": (n) => `version: 1\n${nodes(n)}${service("", times(n, (i) => `m${i}`, ", "))}`,
  "unknown tags": (n) => `x-a:\n${"- !t a\n".repeat(n)}`,
  "duplicate keys": (n) => small() + "x-a: 1\n".repeat(n),
  "wrong values": (n) => small(`, options: { env: { ${times(n, (i) => `ETCD_K${i}: 1`, ", ")} } }`),
  "syntax errors": (n) => small() + "a: b: c\n".repeat(n),
  "a syntax error at the end": (n) => `x-a:\n  ${keys(n, "\n  ")}\n b: ]\n`,
  "a syntax error after a long line": (n) => `x-a: [${long(n, "a,")}]]\n`,
  "a long name": (n) =>
    `version: 1\nnodes: { ? ${long(n, "n")}: { host: h } }\n${service("", `${long(n, "n")}x`)}`,
  "a long path": (n) => small(`, options: { dataDir: ${long(n, "/a")} }`),
  "a long URL": (n) => `${small()}alerts: { webhook: "http://${long(n, "a")} " }\n`,
  "a long version": (n) => small(`, version: "${long(n, "1.")}"`),
  "a long quote that stays open": (n) => `x-a: "${long(n, 'a \\"')}\n`,
  "a long run of spaces": (n) =>
    small(`, options: { archives: { 3.5.1: "${"0".repeat(64)}${long(n, " ")}\\n\n a\\n" } }`),
  "files": (n) => Array.from({ length: n / 4 }, (_, i) => fleet(1, () => "", `f${i}-`)),
  "files with one service name": (n) => Array.from({ length: n / 4 }, () => small()),
  "files beside broken ones": (n) =>
    Array.from({ length: n / 4 }, (_, i) => fleet(1, () => i % 2 === 0 ? "" : "]", `f${i}-`)),
  "two large files": (n) => [fleet(n / 2, () => "", "a"), fleet(n / 2, () => "", "b")],
};
