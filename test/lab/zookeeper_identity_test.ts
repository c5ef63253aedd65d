/**
 * During an adoption, one ZooKeeper server has another ensemble's data. ZooKeeper's own shell verifies the
 * results.
 */
import assert from "node:assert/strict";
import { SMALL_JVM, zkServe } from "../hosts/mod.ts";
import { THREE } from "./adopt_kit.ts";
import { TheirZooKeeper } from "./adopt_zookeeper.ts";
import { furtherTest } from "./scope.ts";

const UNIT = `[Service]
User=zookeeper
ExecStart=/usr/bin/java -Xmx96m ${SMALL_JVM} -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zk/zoo.cfg
[Install]
WantedBy=multi-user.target
`;

/**
 * Restarts the server of this host with these voters. A server that is alone gets other ports, because the
 * others would follow it on the usual ports.
 */
async function serveWith(site: TheirZooKeeper, host: string, voters: readonly string[]): Promise<void> {
  const ports = voters.length === 1 ? "2889:3889" : "2888:3888";
  const lines = voters.map((voter) => `server.${voter.slice(1)}=${site.address(voter)}:${ports}\n`);
  await site.lab.must(
    host,
    "sed -i /^server/d /etc/zk/zoo.cfg; cat >>/etc/zk/zoo.cfg; systemctl restart zk",
    {
      stdin: lines.join(""),
    },
  );
}

/** n1 and n2 count n3 as their third server, but n3 is an ensemble of its own. Both ensembles have equally many znodes. */
async function twoEnsembles(name: string, words: string): Promise<TheirZooKeeper> {
  await using stack = new AsyncDisposableStack();
  const site = stack.use(await TheirZooKeeper.up(name, 3));
  await Promise.all(THREE.map(async (host) => {
    await site.lab.must(
      host,
      `set -e; install -d -o zookeeper /srv/zk /etc/zk; echo ${
        host.slice(1)
      } >/srv/zk/myid; cat >/etc/systemd/system/zk.service
      printf '%s\\n' dataDir=/srv/zk clientPort=2181 initLimit=20 syncLimit=10 preAllocSize=64 admin.enableServer=false \\
        standaloneEnabled=false '4lw.commands.whitelist=${words}' >/etc/zk/zoo.cfg; systemctl enable -q zk`,
      { stdin: UNIT },
    );
    await serveWith(site, host, host === "n3" ? ["n3"] : THREE);
  }));
  await zkServe(site.lab, ...THREE);
  // Give n1 more transactions than n3, so that the leader would send n3 only the later transactions.
  await site.shell("n1", "create /ours x", ...Array<string>(40).fill("set /ours x"));
  await site.shell("n3", "create /theirs x");
  stack.move();
  return site;
}

const words = ({ out, err }: { readonly out: string; readonly err: string }): string =>
  (out + err).replaceAll(/\s+/g, " ");
const latched = async ({ lab }: TheirZooKeeper): Promise<readonly string[]> => {
  const found = await Promise.all(THREE.map((host) => lab.on(host, "ls /var/lib/quorate/*/latch")));
  return THREE.filter((_, at) => found[at]?.code === 0);
};

furtherTest(
  "a server of another ensemble gets no latch, although an operator has given it the list",
  async () => {
    await using site = await twoEnsembles("zkmerged", "*");
    await serveWith(site, "n3", THREE);
    await zkServe(site.lab, "n3");
    assert.match(await site.shell("n3", "ls /"), /\[theirs, zookeeper\]/);

    assert.match(words(await site.exits(3, "init --from n1")), /The data of n3 has diverged.*\(S27\)/);
    await site.exits(5, "apply");
    await site.exits(3, "apply");
    assert.deepEqual(await latched(site), ["n1", "n2"]);
    // The second manager remembers nothing.
    for (const state of [[], ["--state", `${site.lab.dir}/other-state`]]) {
      const status = words(await site.exits(3, "status --check", ...state));
      assert.match(status, /The data of n3 has diverged/);
      assert.doesNotMatch(status, /in sync/);
    }

    await site.exits(0, "rebuild zookeeper n3");
    assert.match(await site.shell("n3", "ls /"), /\[ours, quorate, zookeeper\]/);
    assert.deepEqual(await latched(site), THREE);

    // Now n3 leaves with the ensemble's name and its recorded list.
    await serveWith(site, "n3", ["n3"]);
    await zkServe(site.lab, ...THREE);
    assert.match(
      words(await site.exits(3, "status --check")),
      /Two clusters serve at once.* member 3 leads n3/,
    );
  },
);

furtherTest(
  "the advice of init keeps another ensemble's data out, and without `hash` the identity is unproven",
  async () => {
    await using site = await twoEnsembles("zkadvice", "srvr,conf");
    assert.match(
      words(await site.exits(78, "init --from n1")),
      /member 3 leads n3\. Next .* move-data-aside` for \S+ on n3.* db\.autocreate=false/,
    );
    await site.lab.must(
      "n3",
      `systemctl stop zk; mv /srv/zk/version-2 /srv/old; install -d -o zookeeper /srv/zk/version-2
    echo db.autocreate=false >>/etc/zk/zoo.cfg`,
    );
    await serveWith(site, "n3", THREE);
    await zkServe(site.lab, "n3");
    assert.match(await site.shell("n3", "ls /"), /\[ours, zookeeper\]/);

    const unproven = /the identity of n1, n2, n3 is unproven.*needs the word `hash`/;
    assert.match(words(await site.exits(0, "init --from n1")), unproven);
    assert.match(words(await site.apply()), unproven);
    assert.deepEqual(await latched(site), THREE);
  },
);
