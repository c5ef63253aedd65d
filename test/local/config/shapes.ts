/**
 * Generates large configs. Each shape grows in one dimension, and returns the files of a folder with a size
 * proportional to `n`.
 */
const times = (size: number, one: (index: number) => string, between = ""): string =>
  Array.from({ length: size }, (_, i) => one(i)).join(between);

const nodes = (size: number, prefix = "h"): string =>
  `nodes:\n${times(size, (i) => `  n${i}: { host: ${prefix}${i}.example }\n`)}`;
const service = (more = "", members = "n0, n1, n2"): string =>
  `services:\n  s: { plugin: etcd, members: [${members}]${more} }\n`;
const small = (more = ""): string => `version: 1\n${nodes(3)}${service(more)}`;
const fleet = (size: number, more: (index: number) => string, prefix = "h"): string =>
  `version: 1\n${nodes(3 * size, prefix)}services:\n` +
  times(
    size,
    (i) =>
      `  ${prefix}${i}: { plugin: etcd, members: [n${3 * i}, n${3 * i + 1}, n${3 * i + 2}]${more(i)} }\n`,
  );
const keys = (size: number, between: string): string => times(size, (i) => `k${i}: v`, between);
const long = (size: number, piece: string): string => piece.repeat(10 * size);

export const shapes: Readonly<Record<string, (n: number) => string | readonly string[]>> = {
  "keys of one map": (size) => `${small()}x-a:\n  ${keys(size, "\n  ")}\n`,
  "keys on one line": (size) => `${small()}x-a: { ${times(size, (i) => `"k${i}": "v"`, ", ")} }`,
  "items of one list": (size) => `${small()}x-a: [${long(size, "a,")}]\n`,
  "items of an ordered map": (size) => `${small()}x-a: !!omap\n- ${keys(size, "\n- ")}\n`,
  "comments with CR line ends": (size) => small() + "# a\r".repeat(size),
  "nodes": (size) => `version: 1\n${nodes(size)}${service()}`,
  "nodes and key files": (size) =>
    `version: 1\nssh: { identityFiles: [${times(size, (i) => `k${i}`, ", ")}] }\n${nodes(size)}${service()}`,
  "members": (size) => `version: 1\n${nodes(size)}${service("", times(size, (i) => `n${i}`, ", "))}`,
  "services": (size) => fleet(size, () => ""),
  "services with options of their own": (size) =>
    fleet(size, (i) => `, options: { dataDir: /var/lib/e${i} }`),
  "services with warnings": (size) => fleet(size, () => ", policy: { backup: false }"),
  "services that clash": (size) =>
    `version: 1\n${nodes(3)}services:\n${
      times(size, (i) => `  s${i}: { plugin: etcd, members: [n0, n1, n2] }\n`)
    }`,
  "services that merge one anchor": (size) =>
    `x-p: &p { paused: true }\n${fleet(size, () => ", policy: { <<: *p, moveAll: true }")}`,
  "anchors and aliases": (size) => `${small()}x-a:\n${times(size, (i) => `- &a${i} [v]\n- [*a${i}]\n`)}`,
  "maps merged into one": (size) =>
    `x-a:\n${times(size, (i) => `- &a${i} { k${i}: 1 }\n`)}` +
    small(`, policy: { <<: [${times(size, (i) => `*a${i}`, ", ")}] }`),
  "aliases of their own map": (size) =>
    `version: 1\nnodes: &n\n${times(size, (i) => `  n${i}: *n\n`)}${service()}`,
  "aliases without anchor": (size) => `x-a:\n${"- *a\n".repeat(size)}`,
  "unknown keys": (size) => `${small()}${keys(size, "\n")}\n`,
  "unknown members": (size) => `version: 1\n${nodes(size)}${service("", times(size, (i) => `m${i}`, ", "))}`,
  "unknown tags": (size) => `x-a:\n${"- !t a\n".repeat(size)}`,
  "duplicate keys": (size) => small() + "x-a: 1\n".repeat(size),
  "wrong values": (size) => small(`, options: { env: { ${times(size, (i) => `ETCD_K${i}: 1`, ", ")} } }`),
  "syntax errors": (size) => small() + "a: b: c\n".repeat(size),
  "a syntax error at the end": (size) => `x-a:\n  ${keys(size, "\n  ")}\n b: ]\n`,
  "a syntax error after a long line": (size) => `x-a: [${long(size, "a,")}]]\n`,
  "a long name": (size) =>
    `version: 1\nnodes: { ? ${long(size, "n")}: { host: h } }\n${service("", `${long(size, "n")}x`)}`,
  "a long path": (size) => small(`, options: { dataDir: ${long(size, "/a")} }`),
  "a long URL": (size) => `${small()}alerts: { webhook: "http://${long(size, "a")} " }\n`,
  "a long version": (size) => small(`, version: "${long(size, "1.")}"`),
  "a long quote that stays open": (size) => `x-a: "${long(size, 'a \\"')}\n`,
  "a long run of spaces": (size) =>
    small(`, options: { archives: { 3.5.1: "${"0".repeat(64)}${long(size, " ")}\\n\n a\\n" } }`),
  "files": (size) => Array.from({ length: size / 4 }, (_, i) => fleet(1, () => "", `f${i}-`)),
  "files with one service name": (size) => Array.from({ length: size / 4 }, () => small()),
  "files beside broken ones": (size) =>
    Array.from({ length: size / 4 }, (_, i) => fleet(1, () => i % 2 === 0 ? "" : "]", `f${i}-`)),
  "two large files": (size) => [fleet(size / 2, () => "", "a"), fleet(size / 2, () => "", "b")],
};
