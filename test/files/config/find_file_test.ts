import assert from "node:assert/strict";
import { candidates, decode, loadConfig } from "../../../src/config/find_file.ts";
import { tempFolder } from "../../unit/temp_folder.ts";
import { configFormat } from "./plugins.ts";

const GOOD = `version: 1
nodes: { n1: { host: h1 }, n2: { host: h2 }, n3: { host: h3 } }
services: { a: { plugin: etcd, members: [n1, n2, n3] } }
`;

Deno.test("a config is looked for in the order of the manual", () => {
  const env = { HOME: "/home/u", XDG_CONFIG_HOME: "/xdg" };
  const paths = (wanted: Parameters<typeof candidates>[0]) => candidates(wanted).map((one) => one.path);
  assert.deepEqual(paths({ path: "mine.yaml", env: { QUORATE_CONFIG: "/q.yaml" } }), ["mine.yaml"]);
  assert.deepEqual(paths({ env: { ...env, QUORATE_CONFIG: "/q.yaml" } }), ["/q.yaml"]);
  assert.deepEqual(paths({ env }), [
    "quorate.yaml",
    "/xdg/quorate/quorate.yaml",
    "/etc/quorate/quorate.yaml",
    "/etc/quorate/conf.d",
  ]);
  assert.deepEqual(
    paths({ env: { ...env, XDG_CONFIG_HOME: "relative" } })[1],
    "/home/u/.config/quorate/quorate.yaml",
  );
  assert.deepEqual(paths({ env: {} }), ["quorate.yaml", "/etc/quorate/quorate.yaml", "/etc/quorate/conf.d"]);
});

Deno.test("the config of the working directory wins over that of the user", async () => {
  using xdg = tempFolder({ "quorate/quorate.yaml": GOOD });
  using cwd = tempFolder();
  const wanted = { env: { XDG_CONFIG_HOME: xdg.path }, cwd: cwd.path };
  assert.equal((await loadConfig(wanted, configFormat)).config?.path, `${xdg.path}/quorate/quorate.yaml`);
  await Deno.writeTextFile(`${cwd.path}/quorate.yaml`, GOOD);
  assert.equal((await loadConfig(wanted, configFormat)).config?.path, "quorate.yaml");
});

Deno.test("the error for a missing config lists the searched paths, and says how to create one", async () => {
  const { problems } = await loadConfig({ env: { HOME: "/nowhere" }, cwd: "/nowhere" }, configFormat);
  const [problem] = problems;
  assert.equal(problem?.message, "no config was found");
  assert.equal(
    problem?.expected,
    "one of quorate.yaml, /nowhere/.config/quorate/quorate.yaml, /etc/quorate/quorate.yaml, /etc/quorate/conf.d, or -c FILE, or $QUORATE_CONFIG",
  );
  assert.match(problem?.hint ?? "", /quorate init/);
});

Deno.test("a config file that was named explicitly has no fallback", async () => {
  using folder = tempFolder({ "quorate.yaml": GOOD });
  const named = await loadConfig({ path: "other.yaml", env: {}, cwd: folder.path }, configFormat);
  assert.equal(named.config, undefined);
  assert.deepEqual(named.problems.map((p) => [p.path, p.line, p.message]), [
    ["other.yaml", 0, "cannot read the config: there is no such file"],
  ]);
  const byEnv = await loadConfig({ env: { QUORATE_CONFIG: folder.path }, cwd: folder.path }, configFormat);
  assert.deepEqual(byEnv.problems.map((p) => p.message), ["cannot read the config: it is a directory"]);
  assert.match(byEnv.problems[0]?.hint ?? "", /\$QUORATE_CONFIG/);
});

Deno.test("a byte order mark is no part of the config", () => {
  assert.deepEqual(decode(new Uint8Array([0xef, 0xbb, 0xbf, 0x61]), "q.yaml"), { text: "a" });
});

Deno.test("a config in Latin-1 or UTF-16 is rejected", () => {
  for (const bytes of [Uint8Array.of(0x67, 0x72, 0xfc, 0x6e), Uint8Array.of(0xff, 0xfe, 0x61, 0)]) {
    assert.equal(decode(bytes, "q.yaml").problem?.message, "the file is not UTF-8");
  }
});
