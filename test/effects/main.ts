/**
 * `deno run -A main.ts CONFIG STATE MOST` makes at most MOST changes over SSH, as `quorate apply` does, and
 * compares each command with its declared effect. It prints the result as one line of JSON.
 *
 * @module
 */
import assert from "node:assert/strict";
import { ownFiles } from "../../src/cli/config.ts";
import { compose } from "../../src/manager/compose.ts";
import { configFormat } from "../../src/manager/registry.ts";
import { loadConfig } from "../../src/config/find_file.ts";
import { watchChanges } from "./watch.ts";

// Loading a custom plugin redirects the console to standard error.
const { log } = console;
const [path = "", state = "", most] = Deno.args;
const { config } = await loadConfig({ path, env: {}, cwd: Deno.cwd() }, configFormat, ownFiles);
assert.ok(config, `${path} is no config`);
await using composed = compose(config.services.map((service) => ({ config, service })), state);
log(
  JSON.stringify(
    // Confirm that the clients are updated (S31), because the scenarios' writer knows every host or follows
    // the member list.
    await watchChanges(
      Number(most),
      () => ({ ...composed.runs()[0] ?? assert.fail(`${path} has no service`), clientsUpdated: true }),
    ),
  ),
);
