/**
 * After a step has written the environment file, no active variable in it duplicates a flag, however the unit
 * passes that flag.
 */
import assert from "node:assert/strict";
import fc from "../fast_check.ts";
import { readEnvFile } from "../../plugins/etcd/settings/envfile.ts";
import { flagOf } from "../../plugins/etcd/settings/sources.ts";
import { etcdShell } from "../../plugins/etcd/shell.ts";
import { nodeShell } from "../../src/node/shell.ts";
import { Host } from "../unit/node/host.ts";

const keys = ["ETCD_NAME", "ETCD_INITIAL_CLUSTER_STATE", "ETCD_QUOTA_BACKEND_BYTES", "ETCD_LISTEN_PEER_URLS"];
const pair = fc.tuple(fc.constantFrom(...keys), fc.constantFrom("1", "new", "http://a:1"));
const pairs = fc.uniqueArray(pair, { selector: ([key]) => key, maxLength: 4 });
/** The places from which a unit can pass a flag. */
const places = ["command", "file", "environment", "script"] as const;
const flags = fc.uniqueArray(
  fc.tuple(pair, fc.constantFrom(...places), fc.constantFrom("--", "-"), fc.constantFrom("=", " ")),
  { selector: ([[key]]) => key, maxLength: 4 },
);

Deno.test("etcd_set_keys leaves no variable beside its flag, or writes nothing and says why", async () => {
  await fc.assert(
    fc.asyncProperty(flags, pairs, pairs, async (flags, before, wanted) => {
      await using host = new Host();
      const at = (place: typeof places[number]) =>
        flags.filter(([, p]) => p === place).map(([[key, value], , dashes, is]) =>
          `${dashes}${flagOf(key).slice(2)}${is}${value}`
        ).join(" ");
      const script = host.write("etc/start", `#!/bin/sh\nexec /usr/bin/etcd ${at("script")} "$@"\n`);
      const text = before.map(([key, value]) => `${key}=${value}\n`).join("") + `MORE="${at("file")}"\n`;
      const file = host.write("etc/env", text);
      const command = `${script} ${at("command")} $MORE \${OTHER}`;
      host.unit({
        LoadState: "loaded",
        Environment: `ETCD_NAME=host "OTHER=${at("environment")}"`,
        EnvironmentFiles: `${file} (ignore_errors=yes)`,
        ExecStart: `{ path=${script} ; argv[]=${command} ; ignore_errors=no }`,
      });
      const words = wanted.map(([key, value]) => `'${key}=${value}'`).join(" ");
      const { code, err } = await host.sh(
        `${nodeShell}\n${etcdShell}\netcd_set_keys kv.service ${file} ${words}\n`,
      );
      const after = readEnvFile(host.read("etc/env"));
      const said = new Map(flags.map(([[key, value]]) => [key, value]));
      if (code !== 0) {
        assert.equal(host.read("etc/env"), text);
        assert.match(err, /^kv\.service passes --/);
        assert.ok(wanted.some(([key, value]) => (said.get(key) ?? value) !== value));
        return;
      }
      for (const [key, value] of wanted) assert.equal(after[key], said.has(key) ? undefined : value, key);
    }),
    { numRuns: 30 },
  );
});
