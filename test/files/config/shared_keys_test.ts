import assert from "node:assert/strict";
import fc from "fast-check";
import { stringify } from "yaml";
import { renderProblems } from "../../../src/config/error_text.ts";
import { loadConfigs } from "../../../src/config/folder.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { parseSharedKeys } from "../../../src/config/shared_keys.ts";
import { receiversOf } from "../../../src/config/receivers.ts";
import { tempFolder } from "../../unit/temp_folder.ts";
import { configFormat } from "./plugins.ts";

const file = (name: string, more = ""): string =>
  `version: 1
nodes: { n1: { host: ${name}1 }, n2: { host: ${name}2 }, n3: { host: ${name}3 } }
services: { ${name}: { plugin: etcd, members: [n1, n2, n3] } }
${more}`;

const SHARED = `ssh: { user: ops, port: 2222 }
alerts:
  webhook: https://pager.example/s3cret
  format: pagerduty
  routingKeyFile: /etc/key
  receivers:
    chat: { webhook: https://chat.example/all }
# end
`;

async function read(files: Readonly<Record<string, string>>, path = "conf.d") {
  using cwd = tempFolder(files, "conf.d");
  return (await loadConfigs({ path, env: {}, cwd: cwd.path }, configFormat)).files;
}

const parsed = (own: string, shared?: string) =>
  parseConfig(
    own,
    "a.yaml",
    configFormat,
    undefined,
    undefined,
    shared === undefined ? undefined : parseSharedKeys(shared, "_shared.yaml"),
  );

Deno.test("each config of a folder gets the shared keys that it does not set", async () => {
  const own = "ssh: { port: 22 }\nalerts: { receivers: { team: { command: [/bin/true] } } }\n";
  const [a, b, ...others] = await read({
    "_shared.yaml": SHARED,
    "a.yaml": file("a"),
    "b.yaml": file("b", own),
  });
  assert.deepEqual(others, []);
  assert.deepEqual(a?.config?.nodes[0]?.ssh, { user: "ops", port: 2222 });
  assert.deepEqual(b?.config?.nodes[0]?.ssh, { user: "ops", port: 22 });
  assert.deepEqual(receiversOf(b?.config?.alerts).map(({ name, format }) => [name, format]), [
    ["webhook", "pagerduty"],
    ["chat", undefined],
    ["team", undefined],
  ]);
});

Deno.test("a config has the shared keys also when it is named without its folder", async () => {
  const [a] = await read({ "_shared.yaml": SHARED, "a.yaml": file("a") }, "conf.d/a.yaml");
  assert.equal(a?.config?.ssh.user, "ops");
});

Deno.test("a config's own webhook does not get the shared routing key", () => {
  const [own] = receiversOf(
    parsed(file("a", "alerts: { webhook: https://own.example/x }"), SHARED).config?.alerts,
  );
  assert.deepEqual([own?.webhook, own?.format, own?.routingKeyFile], [
    "https://own.example/x",
    undefined,
    undefined,
  ]);
});

Deno.test("a file with the shared name and with services stays an ordinary config", async () => {
  const files = await read({ "_shared.yaml": file("s", "ssh: { user: ops }"), "a.yaml": file("a") });
  assert.deepEqual(files.map(({ config }) => [config?.services[0]?.name, config?.ssh.user]), [
    ["s", "ops"],
    ["a", undefined],
  ]);
});

Deno.test("a file with only shared keys and another name shares nothing, and its error has the name", async () => {
  const [a, common] = await read({ "common.yaml": SHARED, "a.yaml": file("a") });
  assert.equal(a?.config?.alerts, undefined);
  assert.match(common?.problems[0]?.hint ?? "", /name the file _shared\.yaml/);
});

for (
  const [mistake, text, line] of [
    ["a wrong value", SHARED.replace("pagerduty", "pager"), 4],
    ["an unknown key", SHARED.replace("user", "usr"), 1],
    ["a key that cannot be shared", `metrics: {}\n${SHARED}`, 1],
    ["a syntax error", SHARED.replace("format: ", "format: ["), 4],
  ] as const
) {
  Deno.test(`${mistake} in the shared file is marked there, without secrets`, () => {
    const { config, problems } = parsed(file("a"), text);
    assert.equal(config, undefined);
    const errors = problems.filter(({ severity }) => severity === "error");
    assert.deepEqual(errors.map((error) => [error.path, error.line]), [["_shared.yaml", line]]);
    assert.doesNotMatch(renderProblems(errors, file("a"), { colour: false }), /s3cret|n1/);
  });
}

Deno.test("no config is used with a shared file that is cut off at any byte", () => {
  for (let length = 0; length < SHARED.trimEnd().length; length++) {
    assert.equal(parsed(file("a"), SHARED.slice(0, length)).config, undefined, SHARED.slice(0, length));
  }
});

Deno.test("a shared file from Windows reads like a clean one", async () => {
  const [a] = await read({ "_shared.yaml": `\uFEFF${SHARED.replaceAll("\n", "\r\n")}`, "a.yaml": file("a") });
  assert.deepEqual(a?.config?.alerts, parsed(file("a"), SHARED).config?.alerts);
});

Deno.test("moving any keys of a config to the shared file keeps its meaning, and its own keys win", () => {
  const ssh = { user: "ops", port: 2222, become: "sudo", identityFiles: ["key"], connectTimeout: "3s" };
  const alerts = {
    command: ["/bin/true"],
    heartbeat: "https://beat.example/1",
    on: ["refusal"],
    tasks: true,
  };
  const others: Record<string, unknown> = {
    ...{ user: "x", port: 1, become: "none", identityFiles: ["x"], connectTimeout: "9s" },
    ...{ command: ["/bin/x"], heartbeat: "https://x.example", on: ["change"], tasks: false },
  };
  const places = fc.record(
    Object.fromEntries(Object.keys(others).map((key) => [key, fc.constantFrom("own", "shared", "both")])),
  );
  const expected = parsed(file("a", stringify({ ssh, alerts }))).config;
  fc.assert(fc.property(places, (placeOf) => {
    const keysIn = (place: string): string =>
      stringify(Object.fromEntries(
        Object.entries({ ssh, alerts }).flatMap(([name, block]) => {
          const kept = Object.entries(block).filter(([key]) => [place, "both"].includes(placeOf[key] ?? ""))
            .map((
              [key, value],
            ) => [key, place === "shared" && placeOf[key] === "both" ? others[key] : value]);
          return kept.length === 0 ? [] : [[name, Object.fromEntries(kept)]];
        }),
      )).replace("{}\n", "");
    assert.deepEqual(parsed(file("a", keysIn("own")), `${keysIn("shared")}# end\n`).config, expected);
  }));
});
