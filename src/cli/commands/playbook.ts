/**
 * `quorate playbook` prints a copy of a built-in playbook, or the table of a custom plugin.
 *
 * @module
 */
import about from "../../../deno.json" with { type: "json" };
import { nearest } from "../../model/advice/did_you_mean.ts";
import { type PlaybookSource, playbookSources } from "../../manager/playbook_sources.ts";
import { type Cli, EXIT, type GlobalFlags, misused, UsageError } from "../cli.ts";
import { loadPluginFile, type PluginFile } from "../plugin_file.ts";
import { namedRows, type Row } from "../../playbook/standard/named_table.ts";
import { command } from "../command.ts";
import { oneArgument } from "../flags.ts";

const names: readonly string[] = playbookSources.map(({ name }) => name);

export default command("playbook", playbook, {
  positional: oneArgument({
    parse: String,
    optional: true,
    placeholder: "NAME",
    brief: `${names.join(", ")}, or the file of a custom plugin`,
    proposeCompletions: () => names,
  }),
});

export async function playbook(cli: Cli, flags: GlobalFlags, name?: string): Promise<number> {
  const custom = await loadPluginFile(cli, flags, name, "playbook.ts");
  if (custom !== undefined) {
    cli.out.write(tableOf(custom));
    return EXIT.ok;
  }
  const source = playbookSources.find((one) => one.name === name);
  if (source === undefined) {
    const near = name === undefined ? undefined : nearest(name, names);
    const problem = name === undefined ? "name a built-in playbook" : `there is no built-in playbook ${name}`;
    const help = near === undefined ? `; choose one of ${names.join(", ")}` : `, did you mean ${near}?`;
    return misused(cli, flags, problem + help);
  }
  cli.out.write(copyOf(source));
  return EXIT.ok;
}

/**
 * The text of a copy of a built-in playbook. Its import of `./operations.ts` is redirected to the plugin, which exports
 * the same names.
 */
const copyOf = ({ name, plugin, text }: PlaybookSource): string =>
  `// A copy of the playbook ${name} of Quorate ${about.version}. To use it, set \`playbook: ./FILE\` under the service in
// the config. Run \`quorate check FILE\` after each change. \`quorate types\` prepares the folder for an editor.
${ADDING_A_PHASE}

${text.replace(" *\n * @module\n", "").replace('"./operations.ts"', `"quorate/plugins/${plugin}"`)}`;

const ADDING_A_PHASE = `//
// To add a phase, define it above the table, and put its name into the lists:
//
//   const announce: q.Phase<"add" | "replace"> = (f) => [
//     q.step("announce", q.run(q.sh\`logger -t quorate \${f.node.name} joins\`), {
//       on: q.management, effect: q.nothing, idempotent: true,
//     }),
//   ];
import * as q from "quorate";`;

function rowText(row: Row<string>): string {
  if (Array.isArray(row)) return JSON.stringify(row).replaceAll(",", ", ");
  const variants = Object.entries(row).map(([variant, list]) =>
    `    ${JSON.stringify(variant)}: ${rowText(list)},\n`
  );
  return `{\n${variants.join("")}  }`;
}

function tableOf({ plugin: { name, playbook }, written }: PluginFile): string {
  if (playbook === undefined) {
    throw new UsageError(`${written} has no playbook: make it with raftService or definePlugin`);
  }
  const rows = [...namedRows(playbook).rows].map(([kind, row]) => `  ${kind}: ${rowText(row)},\n`);
  return `// The playbook of the plugin ${name}. To use it, set \`playbook: ./FILE\` under the service in the config.
// Run \`quorate check -c CONFIG FILE\` after each change. A name in quotes is a phase of the plugin.
${ADDING_A_PHASE}
import plugin from ${JSON.stringify(written)};

export default q.withTable(plugin, {
${rows.join("")}});
`;
}
