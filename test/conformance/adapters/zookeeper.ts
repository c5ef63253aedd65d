/**
 * ZooKeeper in the conformance suite, with dynamic and with static membership.
 *
 * @module
 */
import assert from "node:assert/strict";
import { TLS_CLASSES, type ZooKeeperVersion } from "../../hosts/mod.ts";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import { DATA, Ensemble } from "../../lab/zookeeper_kit.ts";
import { zookeeperOptions } from "../../sim/subject.ts";
import type { Adapter } from "../adapter.ts";
import { onHosts } from "../scenarios.ts";
import type { Scene } from "../scene.ts";
import * as step from "../steps.ts";
import { applies, becomes, config, exits, scenario, withSite } from "../steps.ts";
import { unnamedEnsemble } from "./zookeeper_unnamed.ts";

const ZOO_CFG = "/etc/zookeeper/quorate/zoo.cfg";
const idOn = async ({ lab }: Ensemble, host: string): Promise<number> =>
  Number(await lab.must(host, `cat ${DATA}/myid`));
const formerId = (scene: Scene, role: string): number =>
  Number.parseInt(scene.ids.get(scene.host(role)) ?? "");

function adapter(
  membership: "dynamic" | "static",
  version: ZooKeeperVersion,
  options: { readonly settings?: object; readonly [key: string]: unknown } = {},
): Adapter {
  return {
    name: `${membership} ZooKeeper ${version}`,
    lacks: {
      certs: [78, "has no signer"],
      defrag: [64, "has no defragmentation"],
      downgrade: [3, '"rule":"S22"'],
      moveLeader: [3, "no command that transfers leadership"],
    },
    neverDeclares: ["movesLeaderFrom", "unlatches", "updatesPeerUrl"],
    keepsIds: true,
    simulator: {
      plugin: zookeeper,
      options: { ...zookeeperOptions, membership },
      versions: ["3.8.0", "3.9.3", "3.9.6"],
      prepare: (world) => void (world.host("n5").unit.loaded = false),
      firstContact: unnamedEnsemble,
    },
    up: (hosts) => Ensemble.up(`zk${Deno.pid}`, hosts, membership, version, options),
    scenarios: {
      "settings: a setting changes on each server, and changes back": scenario(
        step.remember,
        config({ options: { settings: { ...options.settings, tickTime: "3000" } } }),
        applies("repairConfig"),
        step.restarted("all"),
        config({ options: { settings: { ...options.settings, tickTime: "2000" } } }),
        applies("repairConfig"),
      ),
    },
  };
}

const base = adapter("dynamic", "3.8");
export const dynamicZooKeeper: Adapter = {
  ...base,
  deviations: [
    // A new server has no data until it has fetched the leader's snapshot, which may take longer than a step is watched.
    /^\w+, start-existing:(n\d) \(starts\): \1\.data\.state is "empty", not "present"$/,
    // The new server's data is then first seen after the next command, which removes another server.
    /^replace, remove:(n\d) \(removes\): (?!\1)n\d\.data\.(state is "present", not "empty"|identity is "\d+", not "none")$/,
  ],
  scenarios: {
    ...base.scenarios,
    "runsOn: a removed server runs until it is retired": scenario(
      becomes("all spare", "add"),
      step.fault("unmanaged", "spare"),
      becomes("all", "remove"),
      async (s) => assert.ok(await s.bed.process(s.host("spare"))),
      step.faultEnds("unmanaged", "spare"),
      applies("retire"),
    ),
    "newId: a server that joins gets a higher id than any before": onHosts(scenario(
      becomes("leader other spare", "replace"),
      withSite(Ensemble, async (site, s) => {
        const id = await idOn(site, s.host("spare"));
        assert.ok(["leader", "follower", "other"].every((role) => id > formerId(s, role)));
      }),
    )),
    "znode: a deleted /quorate is no lost quorum": onHosts(scenario(withSite(Ensemble, async (site, s) => {
      const [text] = /^[0-9a-f]{32} \d+$/m.exec(await site.shell(s.members, "get /quorate")) ?? [];
      await site.shell(s.members, "delete /quorate");
      await exits(
        3,
        "apply",
        '"S24","evidence":"the quorum is held',
        "it was deleted\\. In that case, leave the data in place",
      )(s);
      await site.shell(s.members, `create /quorate "${text}" world:anyone:r`);
    }))),
  },
};

const newest = adapter("dynamic", "3.10");
export const newestZooKeeper: Adapter = { ...dynamicZooKeeper, name: newest.name, up: newest.up };

const plain = adapter("static", "3.9");
export const staticZooKeeper: Adapter = {
  ...plain,
  lacks: {
    ...plain.lacks,
    addWhileUnmanaged: [3, "it must get the new list of servers"],
    fewerThanThree: [3, "The service would stop during each restart"],
  },
  deviations: [
    // A server gets its data only when the others list it, which is what `promote` does.
    /(start-existing|promote):(n\d) \(\w+\): \2\.data\./,
    // Restarts are declared as starts only during an allowed pause. Of two servers, the other has no quorum
    // until the restarts are over.
    /^add, reload:(n\d) \(starts\): member (?!\1)n\d\.health is "unhealthy"/,
    // The latches still name a server that was removed while its host could not be reached.
    /^remove, as planned: n\d\.latch\.voters/,
  ],
  toReplaceDeadHost: { allowPause: true },
  scenarios: {
    ...plain.scenarios,
    "ownLines: the list is only in zoo.cfg, where an operator's edits stay": onHosts(scenario(
      withSite(Ensemble, async (site, s) => {
        const host = s.host("follower");
        assert.match(await site.version(host), /^3\.9\./);
        assert.equal(
          await site.lab.must(host, `grep -c '^server[.]' ${ZOO_CFG}; ! ls ${ZOO_CFG}.dynamic*`),
          "3",
        );
        await site.lab.must(
          host,
          `sed -i '0,/^server[.]/s//# the first\\n&/; s/3888$/&:participant/' ${ZOO_CFG}`,
        );
      }),
      becomes("all spare", "add"),
      withSite(Ensemble, async (site, s) => {
        const text = await site.lab.must(s.host("follower"), `cat ${ZOO_CFG}`);
        assert.match(text, /^# the first\nserver\.\d+=\S+:2888:3888:participant$/m);
        // A new line has the form of the operator's lines.
        assert.match(
          text,
          new RegExp(`^server\\.\\d+=${site.address(s.host("spare"))}:2888:3888:participant$`, "m"),
        );
      }),
      becomes("all", "remove"),
    )),
    "sameId: a host takes over the id of a dead server, but only if it can start": onHosts(scenario(
      step.fault("crashed", "follower"),
      step.members("leader other fifth"),
      withSite(Ensemble, async (site, s) => {
        const { lab } = site;
        const host = s.host("fifth");
        const dir = ZOO_CFG.replace(/[^/]*$/, "");
        await lab.freshDisk(host);
        await lab.must(host, `mkdir -p ${dir} && echo tickTime=often >${ZOO_CFG}`);
        const others = async () =>
          (await site.revisions()).split(/^(?=n\d: )/m).filter((of) => !of.startsWith(host));
        const before = await others();
        // The first run gives the host a unit.
        await exits(5, "apply")(s);
        await exits(3, "apply", "S12.*ZooKeeper does not start on $fifth.*often")(s);
        assert.deepEqual(await others(), before, "no member was touched");
        const record = await site.shell([s.host("leader")], "get /quorate");
        assert.equal(record.match(/server\.\d+=/g)?.length, 3, record);
        await lab.must(host, `rm -r ${dir}`);
      }),
      applies("replace"),
      withSite(
        Ensemble,
        async (site, s) => assert.equal(await idOn(site, s.host("fifth")), formerId(s, "follower")),
      ),
    )),
  },
};

const { name, up } = adapter("static", "3.10");
export const newestStaticZooKeeper: Adapter = { ...staticZooKeeper, name, up };

const stores = {
  "ssl.quorum.keyStore.location": "/etc/zookeeper/pki/own.pem",
  "ssl.quorum.trustStore.location": "/etc/zookeeper/pki/ca.pem",
};
const secured = adapter("dynamic", "3.8", {
  classPath: TLS_CLASSES,
  settings: { sslQuorum: "true", ...stores },
  tls: { issue: { ca: "pki" } },
});
const { certs: _, ...lacks } = secured.lacks;
/** A ZooKeeper ensemble whose servers use TLS among themselves, with certificates that Quorate issues. */
export const zooKeeperWithTls: Adapter = {
  ...secured,
  name: "ZooKeeper with TLS",
  lacks,
  tls: { options: {}, port: 3888, isAlwaysIssued: true },
  instead: {
    // On a full disk, the key for the new server's certificate is the first file that cannot be written.
    joinerFull: scenario(
      // A former member still has its key.
      withSite(Ensemble, async (site, s) => {
        await site.lab.must(s.host("spare"), "rm -rf /etc/zookeeper/pki");
      }),
      step.fault("diskFull", "spare"),
      step.members("all spare"),
      step.exits(1, "apply", "$spare is full"),
      step.serve("all"),
      step.members("all"),
      step.faultEnds("diskFull", "spare"),
    ),
  },
  async up(hosts) {
    const site = await secured.up(hosts);
    await site.exits(site.config(["n1"]), 0, `ca init ${site.lab.dir}/pki`);
    return site;
  },
};
