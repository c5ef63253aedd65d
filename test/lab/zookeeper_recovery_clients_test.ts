/** `recover` and `restore` from data whose newest snapshot is corrupt, and whose clients had sessions. */
import assert from "node:assert/strict";
import { loggedIn, SMALL_JVM, zkServe } from "../hosts/mod.ts";
import { furtherTest, rotating } from "./scope.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";
import { DAMAGED_COPY } from "../../plugins/zookeeper/check/damage.ts";
import { zookeeperShell } from "../../plugins/zookeeper/shell.ts";
import { shellFor } from "../../src/node/shell.ts";

const JAAS = "/etc/zookeeper/jaas.conf";
const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const USERS =
  `Server { ${MODULE} user_admin="right"; };\nClient { ${MODULE} username="admin" password="right"; };\n`;
const MINUTE = 60_000;
const options = {
  clientSasl: JAAS,
  jvm: `-Xmx128m ${SMALL_JVM} -Dzookeeper.preAllocSize=64 ${loggedIn(JAAS)}`,
  settings: {
    "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
    maxSessionTimeout: `${600 * MINUTE}`,
  },
};
const CORRUPT =
  `printf X | dd bs=1 seek=14 conv=notrunc of=$(ls -t ${DATA}/version-2/snapshot.* | head -n 1)`;

const PROVE_DAMAGE =
  `quorate_prove_damage coordination n1 zookeeper.service ${DATA} zk_test_data /usr/bin/java \\
  "$(systemctl cat zookeeper | grep -o '[^ "]*zookeeper.jar[^ "]*')" '${SMALL_JVM}' '${DAMAGED_COPY}' 2>&1`;

const int = (n: number): number[] => [n >>> 24, n >> 16 & 255, n >> 8 & 255, n & 255];
const string = (text: string): number[] => [...int(text.length), ...new TextEncoder().encode(text)];
const packet = (...parts: readonly number[][]): string =>
  [...int(parts.flat().length), ...parts.flat()].map((byte) => `\\${byte.toString(8).padStart(3, "0")}`).join(
    "",
  );

/** A client creates an ephemeral znode, and disconnects without closing its session. */
function takeLock(path: string, timeoutMs: number): string {
  const hello = packet(...[0, 0, 0, timeoutMs, 0, 0].map(int), string("\0".repeat(16)), [0]);
  const acl = [int(1), int(31), string("world"), string("anyone")];
  const create = packet(int(1), int(1), string(path), string("x"), ...acl, int(1));
  return `bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; printf "${hello}${create}" >&3; head -c 65 <&3 >/dev/null'`;
}

for (const version of rotating(["3.9", "3.10", "3.8"])) {
  furtherTest(
    `ZooKeeper ${version}: a recovery loads an older snapshot, and ends expired sessions`,
    async () => {
      await using site = await Ensemble.up(`zk-clients-${version.at(-1)}`, 3, "dynamic", version, options);
      const { lab } = site;
      const all = ["n1", "n2", "n3"];
      const policy = { deadAfter: "0s" };
      const listed = async () => /^\[.*\]$/m.exec(await site.shell(["n1"], "ls /"))?.[0];
      for (const host of all) await lab.must(host, `cat >${JAAS}; chmod 644 ${JAAS}`, { stdin: USERS });
      await site.formed(all, { policy });
      await lab.must("n1", `${takeLock("/short", 20 * MINUTE)} && ${takeLock("/long", 600 * MINUTE)}`);
      await lab.must("n1", "systemctl stop zookeeper");
      for (const host of ["n2", "n3"]) await lab.kill(host);
      // The corrupt copy simulates a later snapshot.
      await lab.must(
        "n1",
        `cd ${DATA}/version-2 && cp -p snapshot.0 snapshot.100000002 && touch snapshot.100000002 && ${CORRUPT} &&
      touch -d '1 hour ago' log.* && sed -i 's/password="right"/password="wrong"/' ${JAAS}`,
      );

      const alone = site.config(["n1"], { policy });
      const flags = "coordination --yes-lose-writes --gone n2 --gone n3";
      assert.match(await site.prints(alone, 1, `recover ${flags}`), /refuses\s+the\s+user/);
      await lab.must(
        "n1",
        `test ! -e /var/lib/quorate/coordination/fenced && test ! -e ${DATA}.quorate-test`,
      );
      await lab.must("n1", `sed -i s/wrong/right/ ${JAAS}`);
      const said = await site.prints(alone, 0, `recover ${flags}`);
      assert.match(said, /Longer\s+sessions\s+stay/);
      assert.doesNotMatch(said, /cannot\s+be\s+recovered/);
      assert.equal(await listed(), "[long, quorate, zookeeper]");

      await site.shell(["n1"], "create /kept x");
      await lab.must("n1", "systemctl restart zookeeper");
      await zkServe(lab, "n1");
      await lab.must("n1", CORRUPT);
      await site.exits(alone, 0, "backup coordination");
      await site.shell(["n1"], "create /lost x");
      await lab.must("n1", "systemctl stop zookeeper");
      await site.exits(alone, 0, `restore ${flags}`);
      assert.equal(await listed(), "[kept, long, quorate, zookeeper]");

      const stdin = shellFor(PROVE_DAMAGE, zookeeperShell) + PROVE_DAMAGE;
      const proofAfter = async (damage: string) => (await lab.on("n1", `${damage}; sh`, { stdin })).stdout;
      assert.match(await proofAfter(`systemctl stop zookeeper; ${CORRUPT}`), /a copy of the data is intact/);
      assert.match(
        await proofAfter(`sed -i 1s/ZKSN/ZKSX/ ${DATA}/version-2/snapshot.*`),
        /the data is damaged/,
      );
    },
  );
}
