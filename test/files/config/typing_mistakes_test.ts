/** Typical typing and pasting mistakes in a config. Each is reported once, at its cause. */
import assert from "node:assert/strict";
import { parseConfig } from "../../../src/config/read.ts";
import { configFormat } from "./plugins.ts";

const GOOD = `version: 1
nodes:
  n1: { host: 10.0.0.11 }
  n2: { host: 10.0.0.12 }
  n3: { host: 10.0.0.13 }
services:
  metadata:
    plugin: etcd
    members: [n1, n2, n3]
`;
const seen = (text: string) => parseConfig(text, "q.yaml", configFormat);
const NBSP = "\u00a0";

/**
 * Each row has the mistake, the config text, the expected position, and text that the error or its hint must
 * contain.
 */
const slips: readonly (readonly [what: string, text: string, at: string, says: string])[] = [
  [
    "a policy at the top level",
    GOOD + "policy: { moveAll: true }\n",
    "10:1",
    "policy belongs under the service",
  ],
  ["a dotted key at the top level", GOOD + "policy.moveAll: true\n", "10:1", "as policy: { moveAll: … }"],
  ["a dotted key in a service", GOOD + "    policy.moveAll: true\n", "10:5", "as policy: { moveAll: … }"],
  [
    "the options of a replaced node",
    GOOD + "    nodeOptions: { n9: { memberName: a } }\n",
    "10:20",
    "delete this entry",
  ],
  ["a title on top", "My cluster\n" + GOOD, "1:1", "# "],
  ["a title above a comment", "My cluster\n\n# of etcd\n# and more\n" + GOOD, "1:1", "# "],
  [
    "a key without its colon, above a comment",
    GOOD.replace("metadata:", "metadata\n    # of etcd"),
    "7:3",
    "colon",
  ],
  ["a comment of another language", "// my cluster\n" + GOOD, "1:1", "# "],
  ["a key without its colon", GOOD.replace("metadata:", "metadata"), "7:3", "colon"],
  ["a colon without its space", GOOD.replace("version: 1", "version:1"), "1:1", "space"],
  ["a merge that was not finished", GOOD.replace("  n2", "<<<<<<< HEAD\n  n2"), "4:1", "merge"],
  ["a variable in a block", GOOD + "ssh:\n  user: ${SSH_USER}\n", "11:9", "variables"],
  ["a variable in braces", GOOD + "ssh: { user: ${SSH_USER} }\n", "10:15", "variables"],
  ["a variable in a path", GOOD + "ssh: { identityFiles: [$HOME/key] }\n", "10:24", "variables"],
  ["a template", GOOD.replace("{ host: 10.0.0.11 }", "\n    host: {{ ip }}"), "4:12", "variables"],
  ["a template in quotes", GOOD.replace("10.0.0.11", '"{{ ip }}"'), "3:15", "variables"],
  ["a space that is none, after a colon", GOOD.replace("version: ", `version:${NBSP}`), "1:9", "U+00A0"],
  ["spaces that are none, before a key", GOOD.replace("  n2", NBSP + NBSP + "n2"), "4:1", "U+00A0"],
  ["a space that is none, after a value", GOOD.replace("etcd", `etcd${NBSP}`), "8:13", "U+00A0"],
  ["a character without width", GOOD.replace("n2: {", "\u200bn2: {"), "4:3", "U+200B"],
  ["curly quotes", GOOD + "ssh: { user: “root” }\n", "10:14", "curly"],
  ["curly quotes around a number", GOOD.replace("1\n", "“1”\n"), "1:10", "curly"],
  ["a number in quotes", GOOD.replace("1\n", '"1"\n'), "1:10", "without quotes"],
  ["a quote that stays open", GOOD.replace("10.0.0.11", '"10.0.0.11'), "3:15", '"'],
  ["a brace that stays open", GOOD.replace("10.0.0.12 }", "10.0.0.12"), "4:7", "}"],
  ["a bracket that stays open", GOOD.replace("n3]", "n3"), "9:14", "]"],
  ["a bracket too many", GOOD.replace("n3]", "n3]]"), "9:26", "]"],
  ["a space too few", GOOD.replace("    members", "   members"), "9:1", "indentation"],
  ["a space too many", GOOD.replace("    members", "     members"), "8:13", "spaces"],
  ["an item where a key belongs", GOOD.replace("  n2", "- n2"), "4:1", "-"],
  ["a value that starts with @", GOOD + "ssh: { user: @root }\n", "10:14", "quotes"],
  ["a path of Windows", GOOD + 'ssh: { identityFiles: ["C:\\Users"] }\n', "10:27", "single quotes"],
];

for (const [what, text, at, says] of slips) {
  Deno.test(`a typing mistake in the config is reported: ${what}`, () => {
    const [first, ...more] = seen(text).problems;
    assert.equal(`${first?.line}:${first?.column}`, at);
    assert.ok([first?.message, first?.expected, first?.hint].join(" ").includes(says), JSON.stringify(first));
    assert.ok(more.every((one) => one.line > (first?.line ?? 0)), "one slip, one problem");
  });
}

Deno.test("config values that are passed on verbatim may contain any character", () => {
  const text = GOOD.replace("10.0.0.11 }", "10.0.0.11, labels: { hall: “Nord”, cost: $5 } }") +
    "alerts: { command: [/bin/sh, -c, 'echo “$HOME” ${X}'] } # “so”\n";
  assert.deepEqual(seen(text).problems, []);
});

Deno.test("config keys that start with x- are ignored, so they can hold anchors", () => {
  const text = `x-ssh: &ssh { user: ops }\n${GOOD}ssh: *ssh\n`;
  const { config, problems } = seen(text);
  assert.deepEqual(problems, []);
  assert.equal(config?.ssh.user, "ops");
});
