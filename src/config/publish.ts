/**
 * The `publish:` list of a service.
 *
 * @module
 */
import * as v from "valibot";
import { endpointFormats, type Publication } from "../model/network/endpoints.ts";
import { commandProblems } from "./alerts.ts";
import { badValue, type ConfigFinding } from "./source_positions.ts";
import { commandWords, path, setting } from "./value_types.ts";

const about = v.description;
const formats = [...endpointFormats, "ansible"] as const;

export const publishSchema = v.pipe(
  v.array(
    v.strictObject({
      format: v.pipe(
        v.picklist(formats, `one of ${formats.join(", ")}`),
        about("As `quorate endpoints -o` prints it; for ansible, as `quorate inventory` does."),
      ),
      file: setting(path, "A file on the management node. Quorate replaces the file atomically."),
      command: setting(
        commandWords,
        "A program and its arguments. The program runs after the file is written, and gets the client addresses on its standard input. It may take 30 s.",
      ),
    }, "a map with format and at least one of file and command"),
    "a list of maps; each needs format, and at least one of file and command",
  ),
  about("Where to publish the client addresses whenever the members change. Default: nowhere."),
);

export function* publishProblems(
  all: readonly Publication[],
  place: ConfigFinding["place"],
): Generator<ConfigFinding> {
  for (const [at, { file, command }] of all.entries()) {
    if (file === undefined && command === undefined) {
      yield badValue([...place, at], "this entry publishes nothing", "file, command, or both");
    }
    if (file !== undefined && all.findIndex((one) => one.file === file) !== at) {
      yield badValue([...place, at, "file"], `an earlier entry writes ${file}, too`, "another file");
    }
    yield* commandProblems(command, [...place, at, "command"]);
  }
}
