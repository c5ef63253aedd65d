/**
 * Writes the node checks of a config to files, so that other SSH clients can send the same scripts as a steady run.
 *
 * @module
 */
import { existsSync } from "node:fs";
import type { Lab } from "../../test/hosts/mod.ts";
import { etcd } from "../../plugins/etcd/mod.ts";
import { loadConfig } from "../../src/config/find_file.ts";
import { targetsOf } from "../../src/config/targets.ts";
import { checkScript, shortCheckScript } from "../../src/node/check.ts";
import type { Plugin } from "../../src/playbook/contract/define_plugin.ts";
import { configFormat } from "../../src/manager/registry.ts";

/** Writes `<lab.dir>/checks/<host>` for each host that a service checks, and returns the names of those hosts. */
export async function writeChecks(lab: Lab, path: string, plugin: Plugin = etcd): Promise<readonly string[]> {
  const { config } = await loadConfig({ env: {}, cwd: "/", path }, { ...configFormat, plugins: [plugin] });
  if (config === undefined) throw new Error(`${path} is no config`);
  const targets = targetsOf(config);
  await Deno.mkdir(`${lab.dir}/checks`, { recursive: true });
  const hosts: string[] = [];
  for (const node of config.nodes) {
    const services = config.services.filter((s) =>
      targets.some((t) => t.service === s.name && t.nodes.some((n) => n.name === node.name))
    );
    if (services.length === 0) continue;
    const bound = services.map(({ name, options }) => plugin.bind({ name, options, nodes: config.nodes }));
    const script = shortCheckScript(bound, node) ?? checkScript(bound, node);
    await Deno.writeTextFile(`${lab.dir}/checks/${node.name}`, script);
    hosts.push(node.name);
  }
  return hosts;
}

/** Like `writeChecks`, but with the source of another version. The files go to `<dir>/checks/<host>`. */
export async function writeChecksOf(tree: string, dir: string, path: string): Promise<void> {
  // The other checkout may have its benchmarks at the top level.
  const folder = existsSync(`${tree}/bench`) ? "bench" : "scripts/bench";
  const { stderr, success } = await new Deno.Command(Deno.execPath(), {
    args: [
      ...["eval", "-q", "--no-lock", "--config", `${tree}/deno.json`],
      `import { writeChecks } from ${JSON.stringify(`file://${tree}/${folder}/checks.ts`)};
      await writeChecks({ dir: ${JSON.stringify(dir)} }, ${JSON.stringify(path)});`,
    ],
  }).output();
  if (!success) throw new Error(`${tree} writes no checks: ${new TextDecoder().decode(stderr)}`);
}

/** Throws unless the output has the answer of each host. A client may quote an answer, or print it twice. */
export function mustAnswer(said: string, hosts: readonly string[]): void {
  // Each host's answers contain its member's name, so distinct answers are counted.
  const bytes = [...said.matchAll(/\\*"bytes\\*":\\*"([\w+/=]+)/g)].map((m) => m[1]);
  const answers = new Set(bytes).size;
  if (answers !== hosts.length) {
    throw new Error(`${answers} of ${hosts.length} hosts answered:\n${said.slice(-2000)}`);
  }
}
