/** What custom steps rely on: the PATH, and the names of shell functions. */
import assert from "node:assert/strict";
import { parseConfig } from "../../../src/config/read.ts";
import { configFormat, loadPlugins, serviceOf } from "../../../src/manager/registry.ts";
import { functionNames, preambleFor } from "../../../src/node/shell.ts";
import type { Service } from "../../../src/playbook/contract/plugin.ts";
import { Author, configOf } from "../../files/authoring/load/author.ts";
import { rootTest } from "../../needs.ts";

await loadPlugins();

function serviceWith(plugin: string, options: object = {}): Service {
  const text = configOf(undefined, plugin, `    options: ${JSON.stringify(options)}\n`);
  const { config } = parseConfig(text, "q.yaml", configFormat);
  assert.ok(config?.services[0]);
  return serviceOf(config, config.services[0]);
}

const outputOf = (script: string, cwd = "/"): string =>
  new TextDecoder().decode(new Deno.Command("sh", { args: ["-c", script], cwd }).outputSync().stdout);

const folders: readonly (readonly [name: string, change: string, isOnPath: boolean])[] = [
  ["only root can change it", ":", true],
  ["its links stay in root's folders", "mv 'my tools'/own real && ln -s ../real/own 'my tools'", true],
  ["another user owns it", "chown 65534 'my tools'", false],
  ["its group can write to it", "chmod g+w 'my tools'", false],
  ["another user owns a tool", "chown 65534 'my tools'/own", false],
  ["another user owns its parent", "chown 65534 .", false],
  [
    "a link leads to another user's folder",
    "mv 'my tools'/own real && ln -s ../real/own 'my tools' && chown 65534 real",
    false,
  ],
];

for (const [name, change, isOnPath] of folders) {
  rootTest(`toolsDir is ${isOnPath ? "on" : "not on"} the PATH of a step if ${name}`, () => {
    using folder = new Author({});
    const create = "mkdir 'my tools' real && echo 'echo ran' >'my tools'/own && chmod -R 755 .";
    assert.equal(outputOf(`${create} && ${change} && echo ready`, folder.dir), "ready\n");
    const service = serviceWith("etcd", { toolsDir: `${folder.dir}/my tools` });
    const command = "own; echo $?";
    assert.equal(outputOf(preambleFor(command, service) + command), isOnPath ? "ran\n0\n" : "127\n");
  });
}

Deno.test("a plugin has every shell function that the manual lists", () => {
  const manual = Deno.readTextFileSync(new URL("../../../docs/exports.md", import.meta.url));
  const listed = manual.match(/(?<=`)quorate_[a-z]\w+/g) ?? [];
  const names = functionNames("");
  assert.ok(listed.length > 15);
  assert.deepEqual(listed.filter((name) => !names.includes(name)), []);
});
