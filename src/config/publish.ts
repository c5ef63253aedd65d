/**
 * The `publish:` list of a service.
 *
 * @module
 */
import * as v from "valibot";
import { endpointFormats, type Publication } from "../model/endpoints.ts";
import type { Finding } from "./source_positions.ts";
import { path, text } from "./value_types.ts";

const about = v.description;

export const publishSchema = v.pipe(
  v.array(
    v.strictObject({
      format: v.pipe(
        v.picklist(endpointFormats, `one of ${endpointFormats.join(", ")}`),
        about("As `quorate endpoints -o` prints it."),
      ),
      file: v.exactOptional(
        v.pipe(path, about("A file on the management node. Quorate replaces the file atomically.")),
      ),
      command: v.exactOptional(v.pipe(
        v.array(text("text, in quotes where it could be read as a number"), "a list of words"),
        v.minLength(1, "a list with the absolute path of a program, followed by its arguments"),
        about(
          "A program and its arguments. The program runs after the file is written, and gets the client addresses on its standard input.",
        ),
      )),
    }, "a map with format and at least one of file and command"),
    "a list of maps; each needs format, and at least one of file and command",
  ),
  about("Where to publish the client addresses whenever the members change. Default: nowhere."),
);

export function* publishProblems(all: readonly Publication[], place: Finding["place"]): Generator<Finding> {
  for (const [at, { file, command }] of all.entries()) {
    if (file === undefined && command === undefined) {
      const said = { message: "this entry publishes nothing", expected: "file, command, or both" };
      yield { place: [...place, at], said };
    }
    if (file !== undefined && all.findIndex((one) => one.file === file) !== at) {
      const said = { message: `an earlier entry writes ${file}, too`, expected: "another file" };
      yield { place: [...place, at, "file"], said };
    }
    if (command?.[0] !== undefined && !command[0].startsWith("/")) {
      const said = {
        message: `command[0] cannot be "${command[0]}"`,
        expected: "the absolute path of a program",
      };
      yield { place: [...place, at, "command", 0], said };
    }
  }
}
