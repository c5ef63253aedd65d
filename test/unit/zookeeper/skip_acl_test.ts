/** Servers with `skipACL` check no permissions, so Quorate needs no super user to change their members. */
import assert from "node:assert/strict";
import { givenBy } from "../../../plugins/zookeeper/settings/given.ts";
import { missingSuperUserForbids } from "../../../plugins/zookeeper/super_user.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { add, commandsOf, seenOf, withNode } from "./lists.ts";
import { options } from "./options.ts";

/** Three servers without credentials, each with its value of `skipACL`. */
const ensemble = (...values: readonly string[]): Observation =>
  values.reduce((seen, skipACL, at) => {
    const node = `n${at + 1}`;
    const details = { ...seen.nodes[node]?.details, noSuperUser: true };
    return withNode(seen, node, { details, running: givenBy(options.unit, { skipACL }) });
  }, seenOf([1, 2, 3]));

Deno.test("only servers that check permissions need a super user", () => {
  const refusal = (...values: readonly string[]) =>
    missingSuperUserForbids(options, add("n4"), ensemble(...values))?.evidence;
  assert.equal(refusal("yes", "yes", "yes"), undefined);
  assert.match(refusal("yes", "no", "true") ?? "", /no super user .* on n2, n3:/);
});

Deno.test("the steps of a join demand credentials only if the servers check them", () => {
  const commands = (value: string) => commandsOf(add("n4"), ensemble(value, value, value), options);
  assert.match(commands("no"), /zk_with /);
  assert.doesNotMatch(commands("yes"), /zk_with /);
});
