/**
 * `quorate types` writes the type declarations for playbook authors.
 *
 * @module
 */
import { dirname, isAbsolute, join } from "node:path";
import { denoJson, EXAMPLE, LIBRARY, tsconfigJson } from "../../authoring/types/folder.ts";
import { library } from "../../authoring/types/library.ts";
import { type Cli, EXIT, Exit, type GlobalFlags, say } from "../cli.ts";
import { oneArgument } from "../flags.ts";
import { messageOf } from "../../state/state_error.ts";
import { command } from "../command.ts";

export default command("types", types, {
  positional: oneArgument({
    parse: String,
    default: ".",
    placeholder: "DIR",
    brief: "The folder [default: this one]",
  }),
});

async function types(cli: Cli, flags: GlobalFlags, folder: string): Promise<number> {
  const dir = isAbsolute(folder) ? folder : join(cli.cwd, folder);
  const files = await library();
  try {
    await Deno.remove(`${dir}/${LIBRARY}`, { recursive: true }).catch((error) => {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    });
    for (const [name, text] of Object.entries(files)) {
      const path = `${dir}/${LIBRARY}/${name}`;
      await Deno.mkdir(dirname(path), { recursive: true });
      await Deno.writeTextFile(path, text);
    }
    for (const [name, text] of [["tsconfig.json", tsconfigJson], ["deno.json", denoJson]] as const) {
      await Deno.writeTextFile(`${dir}/${name}`, text, { createNew: true }).catch((error) => {
        if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
        say(cli, flags, [[`${join(folder, name)} is there already and was left alone`]]);
      });
    }
  } catch (error) {
    throw new Exit(EXIT.failed, `cannot write in ${folder}: ${messageOf(error)}`);
  }
  if (!flags.quiet) {
    const [example, own] = [join(folder, LIBRARY, EXAMPLE), join(folder, "playbook.ts")];
    say(cli, flags, [[`copy ${example} to ${own} and change it, then run \`quorate check ${own}\``]]);
  }
  return EXIT.ok;
}
