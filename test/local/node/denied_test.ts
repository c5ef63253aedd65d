/** A directory that the login may not read must never count as missing data, whatever the plugin concludes. */
import assert from "node:assert/strict";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { checkScript } from "../../../src/node/check.ts";
import { readCheck } from "../../../src/node/parse.ts";
import { rootTest } from "../../needs.ts";
import { Host, identity, n1, service, sight } from "../../unit/node/host.ts";

const LOGINS = {
  "another user": "setpriv --reuid nobody --regid nogroup --clear-groups",
  // NFS with root_squash treats root like this.
  "root without its privileges": "setpriv --bounding-set -all --inh-caps -all",
};

/** Checks a plugin that, like the built-in ones, searches for its log with a pattern. */
async function factsOf(host: Host, login: string): Promise<NodeFacts> {
  const plugin = service(host, {
    dataDir: host.path("data/own"),
    check: () => "ask disk 0 eval 'ls \"$dir\"/member/wal/*.wal'",
    read: ({ disk }) => sight({ disk: disk?.code === 0 ? identity : "none" }),
  });
  const { bytes } = await host.sh(`${login} sh -s <<'CHECK'\n${checkScript([plugin], n1)}\nCHECK`);
  return readCheck(bytes, plugin, n1, { sentMs: Date.now(), receivedMs: Date.now() });
}

for (const [who, login] of Object.entries(LOGINS)) {
  for (const closed of ["data", "data/own", "data/own/member", "data/own/member/wal"]) {
    rootTest(`the data is unknown to ${who}, if ${closed} is closed`, async () => {
      await using host = new Host();
      host.write("data/own/member/wal/1.wal", "entries");
      await host.sh("chmod -R a+rX .");
      assert.equal((await factsOf(host, login)).data.state, "present");
      await host.sh(`chown daemon ${closed}; chmod 700 ${closed}`);
      const { data, notRoot } = await factsOf(host, login);
      assert.deepEqual([data.state, data.identity], ["unknown", "unknown"]);
      assert.equal(
        data.why,
        notRoot ? "the SSH user is not root" : `permission denied for ${host.path(closed)}`,
      );
      assert.equal(notRoot === true, who === "another user");
    });
  }
}

rootTest("a new disk is empty, although root may not read its lost+found", async () => {
  await using host = new Host();
  await host.sh("mkdir -p data/own; install -d -o daemon -m 700 data/own/lost+found");
  assert.equal((await factsOf(host, LOGINS["root without its privileges"])).data.state, "empty");
});
