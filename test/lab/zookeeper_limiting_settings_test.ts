/** Ensembles that were built by hand, with settings that change how ZooKeeper answers, or which changes it accepts. */
import assert from "node:assert/strict";
import { cached, laterZooKeeper, SMALL_JVM, until, zkMode, zkWord } from "../hosts/mod.ts";
import { TheirZooKeeper } from "./adopt_zookeeper.ts";
import { editConfig } from "./managed.ts";
import { furtherTest, releaseTest } from "./scope.ts";
import { THREE } from "./zookeeper_field_kit.ts";

interface Build {
  /** More lines of zoo.cfg. */
  readonly keys: readonly string[];
  readonly flags?: string;
  /** What precedes each server id, in `myid` and in the list. */
  readonly zeros?: string;
}

const BY_NAME = { at: (_: unknown, host: string) => host };
const JAAS = "/etc/zk/jaas.conf";
const DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule required";

/** Every host gets the unit, and the first three get a zoo.cfg and are started. */
async function build(site: TheirZooKeeper, { keys, flags = "", zeros = "" }: Build): Promise<void> {
  const list = THREE.map((host, index) => `server.${zeros}${index + 1}=${host}:2888:3888`);
  await Promise.all(site.lab.hosts.map(({ name }, index) =>
    site.lab.must(
      name,
      `install -d -o zookeeper /srv/zk /etc/zk; echo digest super:x >/etc/zk/auth
echo 'QuorumServer { ${DIGEST} user_peer="example"; };
QuorumLearner { ${DIGEST} username="peer" password="example"; };' >${JAAS}
printf '%s\\n' '[Service]' User=zookeeper 'ExecStart=/usr/bin/java -Xmx96m ${SMALL_JVM} -Dzookeeper.skipACL=yes ${flags} -cp /usr/share/java/zookeeper.jar:/usr/share/java/zookeeper-jute.jar:/usr/share/java/slf4j-simple.jar org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zk/zoo.cfg' \\
  SuccessExitStatus=143 '[Install]' WantedBy=multi-user.target >/etc/systemd/system/zookeeper.service
systemctl daemon-reload
[ ${index} -lt 3 ] || exit 0
echo ${zeros}${index + 1} >/srv/zk/myid; mkdir /srv/zk/version-2
printf '%s\\n' dataDir=/srv/zk clientPort=2181 tickTime=1000 initLimit=20 syncLimit=10 preAllocSize=64 \\
  admin.enableServer=false 4lw.commands.whitelist=srvr,conf,hash ${
        [...keys, ...list].join(" ")
      } >/etc/zk/zoo.cfg
chown -R zookeeper /srv/zk /etc/zk; systemctl enable -q --now zookeeper`,
    )
  ));
  const { followers } = await rolesOf(site, THREE);
  assert.match(await site.shell(followers[0] ?? "", 'create /kept "from the start"'), /Created/);
}

/** Waits until one of these servers listens on the quorum port, and all others follow. */
async function rolesOf({ lab }: TheirZooKeeper, hosts: readonly string[]) {
  let leader: string | undefined;
  await until(`${hosts.join(", ")} have a leader`, async () => {
    const modes = await Promise.all(hosts.map((host) => zkMode(lab, host)));
    const others = hosts.filter((_, index) => modes[index] !== "follower");
    leader = others.length === 1 ? others[0] : undefined;
    return leader !== undefined && (await lab.on(leader, "ss -ltn")).stdout.includes(":2888");
  }, 120_000);
  return { leader: leader ?? "", followers: hosts.filter((host) => host !== leader) };
}

const processes = ({ lab }: TheirZooKeeper): Promise<readonly string[]> =>
  lab.each(THREE, "systemctl show -p MainPID --value zookeeper");

async function adopt(site: TheirZooKeeper, from: string): Promise<void> {
  await site.exits(0, `init --from ${from} --option auth=/etc/zk/auth`);
  editConfig(site.config, (service, all) => {
    service.policy = { stabilize: "0s", restartAfter: "1s", removalWindow: "0s", deadline: "3m" };
    for (const { name } of site.lab.hosts) all.nodes[name] ??= { host: name };
  });
  await site.apply();
}

const setMembers = ({ config }: TheirZooKeeper, members: readonly string[]) =>
  editConfig(config, (service) => service.members = members);
const setKeys = ({ config }: TheirZooKeeper, keys: Readonly<Record<string, string>>) =>
  editConfig(config, ({ options }) => options.settings = { ...options.settings, ...keys });

/** Asserts that `apply` refuses with the names of these settings, and restarts nothing. */
async function mustRefuse(site: TheirZooKeeper, ...settings: readonly string[]): Promise<void> {
  const before = await processes(site);
  const { err } = await site.exits(3, "apply --allow remove");
  for (const setting of settings) assert.ok(err.includes(setting), err);
  assert.deepEqual(await processes(site), before);
}

/** Asserts that these servers have a leader and the first znode, and that Quorate finds nothing to do. */
async function mustServe(site: TheirZooKeeper, hosts: readonly string[]) {
  const roles = await rolesOf(site, hosts);
  for (const host of roles.followers) assert.equal(await site.driver.get(host, "/kept"), "from the start");
  assert.deepEqual(await site.quorate("apply"), { code: 0, out: "", err: "" });
  return roles;
}

releaseTest(
  "a static ensemble with leaderServes=no and ids such as 001 is adopted and repaired",
  async (test) => {
    await using site = await TheirZooKeeper.up("zkstat", 4, BY_NAME);
    await build(site, { keys: ["leaderServes=no", "datadir.autocreate=false"], zeros: "00" });

    await test.step("the leader is healthy, and is not restarted", async () => {
      const before = await processes(site);
      await adopt(site, (await rolesOf(site, THREE)).leader);
      await mustServe(site, THREE);
      await site.exits(0, "status");
      assert.deepEqual(await processes(site), before);
      const latched = await site.lab.each(THREE, "sed -n s/^memberId=//p /var/lib/quorate/*/latch");
      assert.deepEqual(latched.map((id) => id.trim()), ["1", "2", "3"]);
    });

    await test.step("a leader whose followers do not answer its host is not restarted", async () => {
      const { leader } = await rolesOf(site, THREE);
      const before = await processes(site);
      await site.lab.must(leader, "ip rule add ipproto tcp dport 2181 prohibit");
      for (const _ of [1, 2]) await site.quorate("apply");
      const { out } = await site.quorate("status");
      await site.lab.must(leader, "ip rule del ipproto tcp dport 2181 prohibit");
      assert.deepEqual(await processes(site), before);
      assert.match(out, /leaderServes=no/);
    });

    await test.step("a killed leader and a wiped follower are repaired", async () => {
      await site.lab.must((await rolesOf(site, THREE)).leader, "systemctl kill -s KILL zookeeper");
      await site.apply();
      const { followers: [follower = ""] } = await mustServe(site, THREE);
      await site.lab.must(follower, "systemctl stop zookeeper; rm -r /srv/zk/*");
      await site.apply();
      await mustServe(site, THREE);
    });

    await test.step("a join is refused, and works after the rolling restart that the refusal advises", async () => {
      setMembers(site, [...THREE, "n4"]);
      await mustRefuse(site, "leaderServes");
      setKeys(site, { leaderServes: "yes" });
      await site.apply();
      await site.mustBe(...THREE, "n4");
      const keys = await site.lab.must("n1", "grep -o '^server[^=]*' /etc/zk/zoo.cfg | xargs");
      assert.equal(keys.trim(), "server.001 server.002 server.003 server.004");
    });
  },
);

releaseTest(
  "a dynamic ensemble with the flag leaderServes=no changes its members, and is recovered",
  async (test) => {
    await using site = await TheirZooKeeper.up("zkdyn", 4, BY_NAME);
    // Each of these keys could keep a joining server from voting.
    const ofObservers = [
      "observerMasterPort=2191",
      "observer.election.DelayMs=3600000",
      "observer.reconnectDelayMs=3600000",
    ];
    await build(site, {
      keys: ["reconfigEnabled=true", ...ofObservers],
      flags: "-Dzookeeper.leaderServes=no",
    });
    const { followers } = await rolesOf(site, THREE);
    await adopt(site, followers[0] ?? "");
    const members = [...followers, "n4"];
    const [survivor = ""] = members;

    await test.step("shrinking to one voter is refused before the first removal", async () => {
      setMembers(site, [survivor]);
      await mustRefuse(site, "leaderServes");
    });

    await test.step("the leader is replaced", async () => {
      setMembers(site, members);
      await site.apply();
      await mustServe(site, members);
    });

    await test.step("recover starts from one disk, and the ensemble grows again", async () => {
      await site.lab.each(members.slice(1), "systemctl stop zookeeper; rm -r /srv/zk/*");
      await until("the quorum is lost", async () => await zkMode(site.lab, survivor) === undefined, 60_000);
      await site.exits(0, "recover zookeeper --yes-lose-writes");
      await site.apply();
      await mustServe(site, members);
    });
  },
);

furtherTest("settings that limit clients, logins or the list are named, and do no harm", async (test) => {
  await laterZooKeeper("3.9")?.provide();
  await using site = await TheirZooKeeper.up("zklim", 3, BY_NAME);
  const sasl = ["enable", "learnerRequire", "serverRequire"].map((key) => `quorum.auth.${key}Sasl=true`);
  await build(site, {
    keys: [
      "reconfigEnabled=true",
      "leaderServes=no",
      "maxCnxns=20",
      "nio.sessionlessCnxnTimeout=600000",
      ...sasl,
    ],
    flags: `-Djava.security.auth.login.config=${JAAS}`,
  });
  await adopt(site, "n1");

  await test.step("a follower that has reached maxCnxns is not restarted", async () => {
    const { followers: [full = ""] } = await rolesOf(site, THREE);
    const before = await processes(site);
    const hold = "for _ in {1..30}; do exec {fd}<>/dev/tcp/127.0.0.1/2181; sleep 0.02; done; sleep 600";
    await site.lab.must(full, `systemd-run -q --unit=clients bash -c '${hold}'`);
    await until("the server is full", async () => await zkWord(site.lab, full, "srvr") === "", 30_000);
    for (const _ of [1, 2]) await site.quorate("apply");
    const { out } = await site.quorate("status");
    await site.lab.must(full, "systemctl stop clients");
    assert.deepEqual(await processes(site), before);
    assert.match(out, /maxCnxns/);
  });

  await test.step("an upgrade with quorum SASL is refused until fips-mode is off", async () => {
    const jars = cached("zookeeper-3.9");
    const version = /3\.9\.\d+/.exec(await Deno.readLink(`${jars}/zookeeper.jar`))?.[0] ?? "";
    await site.lab.each(THREE, "mkdir -p /srv/3.8.0 /srv/next; cp -P /usr/share/java/zookeeper* /srv/3.8.0");
    const { stdout: stdin } = await new Deno.Command("tar", { args: ["-cC", jars, "."] }).output();
    for (const host of THREE) await site.lab.must(host, "tar -xC /srv/next", { stdin });
    const install = (from: string) => `rm /usr/share/java/zookeeper* && cp -P ${from}/* /usr/share/java/`;
    editConfig(site.config, (service) => {
      service.version = version;
      service.options.installCommands = { "3.8.0": install("/srv/3.8.0"), [version]: install("/srv/next") };
    });
    await mustRefuse(site, "fips-mode");
    setKeys(site, { "fips-mode": "false", "DigestAuthenticationProvider.enabled": "false" });
    await site.apply();
    const { followers } = await mustServe(site, THREE);
    for (const host of followers) assert.ok((await zkWord(site.lab, host, "srvr")).includes(version), host);
  });

  await test.step("the ensemble shrinks to one voter, although standaloneEnabled is on", async () => {
    setMembers(site, ["n1"]);
    await mustRefuse(site, "DigestAuthenticationProvider.enabled");
    setKeys(site, {
      leaderServes: "yes",
      "DigestAuthenticationProvider.enabled": "true",
    });
    await site.exits(0, "plan --allow remove");
    await site.apply();
    await site.mustBe("n1");
  });
});

furtherTest("only the servers' hosts can write /quorate of a static ensemble without a login", async () => {
  await using site = await TheirZooKeeper.up("zkacl", 4, BY_NAME);
  await build(site, { keys: [], flags: "-Dzookeeper.skipACL=no" });
  await site.exits(0, "init --from n1 --option allowPause=true");
  editConfig(site.config, (service) => service.policy = { stabilize: "0s", removalWindow: "0s" });
  await site.apply();
  assert.match(await site.shell("n1", "set /quorate forged"), /Insufficient permission/);

  await site.lab.must("n3", "systemctl stop zookeeper; rm -r /srv/zk/* /var/lib/quorate");
  await site.apply();
  editConfig(site.config, (service, all) => {
    all.nodes.n4 = { host: "n4" };
    service.members.push("n4");
  });
  await site.apply();
  await site.mustBe(...THREE, "n4");
});
