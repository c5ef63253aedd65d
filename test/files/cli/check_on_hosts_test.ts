/** Command lines of `check --on` that are rejected before any host is contacted. */
import assert from "node:assert/strict";
import { nodesOf, scenarioKeysOf } from "../../../src/cli/check_on_hosts/arguments.ts";
import { type HostFlags, requireConsistent } from "../../../src/cli/check_on_hosts/flags.ts";
import { testConfig } from "../../../src/authoring/on_hosts/test_config.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { configFormat } from "../../../src/manager/registry.ts";

function chosenIn(text: string) {
  const { config, problems } = parseConfig(text, "quorate.yaml", configFormat);
  assert.ok(config?.services[0], JSON.stringify(problems));
  return { config, service: config.services[0] };
}
const chosen = chosenIn(JSON.stringify({
  version: 1,
  nodes: Object.fromEntries([..."abcdefgh"].map((name) => [name, { host: `${name}.invalid` }])),
  alerts: { command: ["/bin/true"] },
  services: {
    real: {
      plugin: "etcd",
      members: ["a", "b", "c"],
      spares: ["d"],
      options: { dataDir: "/srv/x" },
      policy: { backup: { dir: "/backups" } },
    },
  },
}));

function read(given: Partial<HostFlags>) {
  const flags: HostFlags = { quiet: false, color: "never", noInput: true, ...given };
  requireConsistent(flags);
  scenarioKeysOf(flags);
  return nodesOf(flags, chosen);
}

Deno.test("wrong flags of check --on get a clear error", () => {
  const on = "a,b,c,d";
  const config = "quorate.yaml";
  const wrong: readonly (readonly [Partial<HostFlags>, RegExp])[] = [
    [{ answers: true }, /--answers needs --on/],
    [{ on: "" }, /names no host/],
    [{ on: "a,b,c" }, /needs four hosts/],
    [{ on: "a,b,c,a" }, /names a twice/],
    [{ on: "a,b,c,d:x" }, /cannot read d:x/],
    [{ on, only: "ad" }, /no scenario "ad"/],
    [{ on, only: "" }, /no scenario/],
    [{ on, write: "true" }, /both need a command/],
    [{ on, answers: true, cleanUp: true }, /cannot be combined/],
    [{ on: "a,b,c,x", config }, /no node x/],
    [{ on: "c,e,f,g", config }, /c belongs to the service real/],
    [{ on: "d,e,f,g", config }, /d belongs to the service real/],
  ];
  for (const [flags, message] of wrong) assert.throws(() => read(flags), message);
});

Deno.test("the test cluster gets the service's options, but not its other hosts, alerts or backups", () => {
  const text = testConfig(chosen, read({ on: "e, f,g,h,", config: "quorate.yaml" }), ["e", "f", "g"], {});
  const { config, service } = chosenIn(text);
  assert.deepEqual([config.nodes.map(({ name }) => name).join(""), service.options.dataDir], [
    "efgh",
    "/srv/x",
  ]);
  assert.doesNotMatch(text, /alerts|backups|real|spares/);
});

Deno.test("without a config, --on takes users and ports", () => {
  const [node] = read({ on: "admin@[::1]:2222", answers: true });
  assert.deepEqual([node?.host, node?.ssh], ["::1", { user: "admin", port: 2222 }]);
});
