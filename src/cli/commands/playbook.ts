/**
 * `quorate playbook` prints a copy of a built-in playbook.
 *
 * @module
 */
import about from "../../../deno.json" with { type: "json" };
import { nearest } from "../../model/did_you_mean.ts";
import { type PlaybookSource, playbookSources } from "../../manager/playbook_sources.ts";
import { type Cli, EXIT, type GlobalFlags, misused } from "../cli.ts";
import { command } from "../command.ts";
import { oneArgument } from "../flags.ts";

const names: readonly string[] = playbookSources.map(({ name }) => name);

export default command("playbook", playbook, {
  positional: oneArgument({
    parse: String,
    optional: true,
    placeholder: "NAME",
    brief: names.join(", "),
    proposeCompletions: () => names,
  }),
});

export function playbook(cli: Cli, flags: GlobalFlags, name?: string): Promise<number> {
  const source = playbookSources.find((one) => one.name === name);
  if (source === undefined) {
    const near = name === undefined ? undefined : nearest(name, names);
    const problem = name === undefined ? "name a built-in playbook" : `there is no built-in playbook ${name}`;
    const help = near === undefined ? `; choose one of ${names.join(", ")}` : `, did you mean ${near}?`;
    return Promise.resolve(misused(cli, flags, problem + help));
  }
  cli.out.write(copyOf(source));
  return Promise.resolve(EXIT.ok);
}

/** A built-in playbook imports only `./operations.ts`, and its plugin exports the same names. */
const copyOf = ({ name, plugin, text }: PlaybookSource): string =>
  `// A copy of the playbook ${name} of Quorate ${about.version}. To use it, set \`playbook: ./FILE\` under the service in
// the config. Run \`quorate check FILE\` after each change. \`quorate types\` prepares the folder for an editor.
//
// To add a phase, define it above the table, and put its name into the lists:
//
//   const announce: q.Phase<"add" | "replace"> = (f) => [
//     q.step("announce", q.run(q.sh\`logger -t quorate \${f.node.name} joins\`), {
//       on: q.management, effect: q.nothing, idempotent: true,
//     }),
//   ];
import * as q from "quorate";

${text.replace(" *\n * @module\n", "").replace('"./operations.ts"', `"quorate/plugins/${plugin}"`)}`;
