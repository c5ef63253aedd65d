/** etcd's table has a row of its own for each setting of each supported release. This test needs Go, but no hosts. */
import assert from "node:assert/strict";
import { variableOf } from "../../plugins/etcd/settings/config_file/keys.ts";
import { gate } from "../../plugins/etcd/settings/rows/row.ts";
import { keyOf } from "../../plugins/etcd/settings/sources.ts";
import { flagTypeOf, namedRows } from "../../plugins/etcd/settings/table.ts";
import { tableNameOf } from "../../plugins/etcd/settings/table_names.ts";
import { findGo } from "../hosts/build.ts";
import { cached } from "../hosts/later.ts";
import { must, run, sh } from "../hosts/process.ts";
import { type EtcdVersion, laterEtcd } from "../hosts/versions.ts";
import { furtherTest } from "./scope.ts";

const exactNames = new Set(namedRows.map(({ name }) => name));

/** `least` guards against a pattern that no longer finds the names. */
function mustHaveRows(what: string, names: readonly string[], least: number): void {
  assert.ok(new Set(names).size >= least, `only these ${what} were found: ${names}`);
  assert.deepEqual(
    [...new Set(names)].filter((name) => !exactNames.has(tableNameOf(name))),
    [],
    `${what} without a row`,
  );
}

const all = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, name = ""]) => name);

async function binaryOf(minor: EtcdVersion): Promise<string> {
  const later = laterEtcd(minor);
  await later?.provide();
  return later === undefined ? "/usr/bin/etcd" : `${cached(later.name)}/etcd`;
}

/** The help of the server's flags, without that of the commands `gateway` and `grpc-proxy`. */
async function helpOf(binary: string): Promise<string> {
  const { stdout, stderr } = await run([binary, "--help"]);
  return stdout + stderr;
}

/** Returns a reader for the files of one of the release's Go modules. It leaves out their tests. */
async function sourceOf(module: string, version: string): Promise<(path: string) => Promise<string>> {
  const download = [
    await findGo(),
    "-C",
    "/",
    "mod",
    "download",
    "-json",
    `go.etcd.io/etcd/${module}/v3@v${version}`,
  ];
  const { Dir } = JSON.parse(await must(download, { timeoutMs: 300_000 }));
  return (path) => sh(`cd "$1" && find . -path "./$2" ! -name '*_test.go' -exec cat {} +`, [Dir, path]);
}

/** The keys of a struct in a config file. */
const keysOf = (source: string, type: string): readonly string[] =>
  all(new RegExp(`^type ${type} struct \\{$(.*?)^\\}`, "ms").exec(source)?.[1] ?? "", /json:"([a-z][^",]*)/g);

const TYPE_OF_FLAG: Readonly<Record<string, string>> = {
  Bool: "boolean",
  Duration: "duration",
  Int: "integer",
  Uint: "integer",
};

for (const minor of ["3.4", "3.5", "3.6", "3.7"] as const) {
  furtherTest(`each setting of etcd ${minor} has a row`, async () => {
    const binary = await binaryOf(minor);
    const help = await helpOf(binary);
    mustHaveRows("flags of the help", all(help, /^ +--([a-z][a-z0-9-]*)/gm).map(keyOf), 70);
    // 3.4 is no Go module with that version.
    if (minor === "3.4") return;

    const [version = ""] = all(await sh(`"$1" --version`, [binary]), /^etcd Version: (\S+)/gm);
    const server = await sourceOf("server", version);
    const config = await server("embed/config.go") + await server("etcdmain/config.go");
    const flags = [...config.matchAll(/\bfs\.([A-Z][a-z]+)?(?:64)?Var\(\s*[^\n]*?,\s*"([a-z][a-z0-9-]*)",/g)];
    mustHaveRows("flags of the source", flags.map(([, , flag = ""]) => keyOf(flag)), 95);
    for (const [, type = "", flag = ""] of flags) {
      // etcd prints its version for that flag, and ignores the variable.
      if (type === "" || flag === "version") continue;
      assert.equal(flagTypeOf(tableNameOf(keyOf(flag))), TYPE_OF_FLAG[type], `the type of ${flag}`);
    }
    const ignored = /ignored = \[\]string\{(.*?)\}/s.exec(config)?.[1] ?? "";
    mustHaveRows("ignored flags", all(ignored, /"([a-z-]+)"/g).map(keyOf), 10);

    const client = await sourceOf("client", version);
    const shared = await sourceOf("client/pkg", version);
    const code = await server("*.go") + await client("*.go") + await shared("*.go");
    const sections: Readonly<Record<string, readonly string[]>> = {
      "client-transport-security": keysOf(config, "securityConfig"),
      "peer-transport-security": keysOf(config, "securityConfig"),
      "socket-options": keysOf(code, "SocketOpts"),
    };
    const keys = ["Config", "configJSON", "configProxy"].flatMap((type) => keysOf(config, type))
      .flatMap((key) => sections[key]?.map((inner) => `${key}.${inner}`) ?? key);
    const unnamed = keys.filter((key) => variableOf(key) === undefined);
    assert.deepEqual(unnamed, [], "keys of the config file without a name");
    mustHaveRows("keys of the config file", keys.flatMap((key) => variableOf(key) ?? []), 80);

    mustHaveRows("variables", all(code, /"(ETCD_[A-Z_]+)"/g), 4);
    mustHaveRows(
      "buckets",
      all(code, /BucketName\s*= \[\]byte\("(\w+)"\)/g).filter((name) => name !== "test").map((name) =>
        `cluster.${name}`
      ),
      10,
    );
    const gates = all(code, /^\s*\w+ featuregate\.Feature = "(\w+)"/gm).concat(
      all(help, /^\s*(\w+)=true\|false/gm),
    );
    mustHaveRows("feature gates", gates.map(gate), minor === "3.5" ? 0 : 7);
  });
}
