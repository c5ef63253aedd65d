/** Only src/supervisors/start reads how a member is started. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { sourceFiles } from "../source_files.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const READER = /^src\/(supervisors\/start\/|playbook\/checks\/start\.ts)/;
const SOURCE =
  /\/(cmdline|environ)\b|\bin (cmdline|environ)\b|EnvironmentFile[s*]|argv\\?\[\\?\]|(-p|sv_(show|value) .*) Environment\b/;

/**
 * The other files that mention a command line or an environment, with the number of matching lines. None of
 * them parses one.
 */
const EXCEPTIONS: Readonly<Record<string, number>> = {
  // Commands that an operator runs.
  "src/playbook/checks/without_unit.ts": 2,
  // This file prints the properties of a containerized service, which src/supervisors/start then parses.
  "src/supervisors/container/command.sh": 3,
  // The node check has only one call of systemctl, which also fetches the names of the files.
  "src/supervisors/systemd/queries.sh": 1,
};

Deno.test("no file outside the reader reads a command line, an environment or a unit's variables", () => {
  const files = sourceFiles(/\.(ts|sh|awk|py)$/).filter((file) => !READER.test(file));
  const counts = files.flatMap((file) => {
    const lines = Deno.readTextFileSync(root + file).split("\n").filter((line) => SOURCE.test(line));
    return lines.length === 0 ? [] : [[file, lines.length]];
  });
  assert.deepEqual(Object.fromEntries(counts), EXCEPTIONS, "use the functions of src/supervisors/start");
});
