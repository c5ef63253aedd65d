/**
 * A ZooKeeper ensemble that was installed from a tarball is adopted unchanged: the first plan only names it
 * and writes latches. After that, it grows, replaces servers and shrinks like any other. ZooKeeper's own
 * shell verifies the results.
 */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { type Lab, SMALL_JVM } from "../hosts/mod.ts";
import { THREE } from "./adopt_kit.ts";
import { beginZooKeeper, FIRST, TheirZooKeeper } from "./adopt_zookeeper.ts";
import { furtherTest } from "./scope.ts";

const DIR = "/opt/coord-3.8";
const DATA = "/srv/coord/data";

/**
 * Replaces a dead host, grows to four servers, and shrinks to three. The sequence is short, because each new
 * list needs a rolling restart.
 */
async function lives(site: TheirZooKeeper): Promise<void> {
  await site.lab.must("n1", "systemctl kill -s KILL coord; systemctl stop coord");
  for (const hosts of [["n4", "n2", "n3"], ["n4", "n2", "n3", "n5"], ["n4", "n3", "n5"]]) {
    await site.becomes(...hosts);
  }
}

/**
 * Builds the ensemble as an operator would: unpacks a tarball on every host, and writes the config files and
 * a unit on three of them.
 */
async function build(site: TheirZooKeeper, lab: Lab): Promise<void> {
  const servers = THREE.map((h, i) => `server.${i + 5}=${site.address(h)}:12888:13888`).join("\n");
  const classes = `${DIR}/lib/zookeeper.jar:${DIR}/lib/slf4j-simple.jar`;
  await Promise.all(lab.hosts.map(({ name }) =>
    lab.must(
      name,
      `useradd --system --user-group coordsvc
install -d ${DIR}/conf && ln -s /usr/share/java ${DIR}/lib`,
    )
  ));
  await Promise.all(THREE.map((host, index) =>
    lab.must(
      host,
      `install -d -m 700 -o coordsvc -g coordsvc ${DATA} && echo ${index + 5} >${DATA}/myid
cat >${DIR}/conf/coord.cfg <<'END'
# by hand
tickTime=1000
initLimit=20
syncLimit=10
dataDir=${DATA}
clientPort=12181
maxClientCnxns=77
4lw.commands.whitelist=srvr,conf
${servers}
END
chown -R coordsvc: ${DATA}
cat >/etc/systemd/system/coord.service <<'END'
[Service]
User=coordsvc
ExecStart=/usr/bin/java -Xmx96m ${SMALL_JVM} \\
  -cp ${classes} org.apache.zookeeper.server.quorum.QuorumPeerMain ${DIR}/conf/coord.cfg
SuccessExitStatus=143
[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload`,
    )
  ));
  await beginZooKeeper(site, "coord");
}

furtherTest(
  "a ZooKeeper from plain files, with ports, places and a unit of its own, is taken over as it is",
  async () => {
    await using site = await TheirZooKeeper.up("zaodd", 5, { clientPort: 12181 });
    await build(site, site.lab);
    const said = await site.adopted(FIRST);
    assert.match(said, /znode\s+\/quorate/);
    const { ensemble, ...options } = parse(await Deno.readTextFile(site.config)).services.zookeeper.options;
    assert.match(ensemble, /^[0-9a-f]{32} 7$/);
    assert.deepEqual(options, {
      unit: "coord.service",
      dataDir: DATA,
      config: `${DIR}/conf/coord.cfg`,
      membership: "static",
      clientPort: 12181,
      quorumPort: 12888,
      electionPort: 13888,
      user: "coordsvc",
      classPath: `${DIR}/lib/zookeeper.jar:${DIR}/lib/slf4j-simple.jar`,
      jvm: `-Xmx96m ${SMALL_JVM}`,
      settings: {
        "4lw.commands.whitelist": "srvr,conf",
        initLimit: "20",
        maxClientCnxns: "77",
        syncLimit: "10",
        tickTime: "1000",
      },
    });
    assert.match(await site.shell("n2", "get /quorate"), new RegExp(`^${ensemble}$`, "m"));
    await lives(site);
    assert.match(
      await site.shell("n4", "get /quorate"),
      new RegExp(`^${ensemble.split(" ")[0]} 8 server\\.`, "m"),
    );
  },
);
