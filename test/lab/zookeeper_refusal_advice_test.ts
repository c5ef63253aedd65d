/** Static ensembles that others built get out of trouble by doing what each refusal says. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { SMALL_JVM, until, zkMode, zkServe } from "../hosts/mod.ts";
import { TheirZooKeeper } from "./adopt_zookeeper.ts";
import { startTool } from "./managed.ts";
import { furtherTest } from "./scope.ts";

/** Builds and adopts an ensemble on the first `size` hosts. By default, its zoo.cfg allows only the words of its monitoring. */
async function adopt(site: TheirZooKeeper, size: number, words = "ruok,mntr"): Promise<void> {
  const hosts = site.lab.hosts.slice(0, size);
  const servers = hosts.map(({ address }, i) => `server.${i + 1}=${address}:2888:3888`).join(" ");
  await Promise.all(hosts.map(({ name }, index) =>
    site.lab.must(
      name,
      `install -d -o zookeeper /srv/zk /etc/zk; echo ${index + 1} >/srv/zk/myid
printf '%s\\n' dataDir=/srv/zk clientPort=2181 tickTime=1000 initLimit=20 syncLimit=10 preAllocSize=64 \\
  admin.enableServer=false 4lw.commands.whitelist=${words} ${servers} >/etc/zk/zoo.cfg
printf '%s\\n' '[Service]' User=zookeeper 'ExecStart=/usr/bin/java -Xmx96m ${SMALL_JVM} -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zk/zoo.cfg' \\
  SuccessExitStatus=143 '[Install]' WantedBy=multi-user.target >/etc/systemd/system/zookeeper.service
systemctl daemon-reload; systemctl -q enable --now zookeeper`,
    )
  ));
  await zkServe(site.lab, ...hosts.map(({ name }) => name));
  assert.match(await site.shell("n1", 'create /kept "from the start"'), /Created/);
  await site.exits(0, "init --from n1");
  await set(site, "policy", { stabilize: "0s", deadAfter: "5s", deadline: "4m" });
  await site.apply();
}

/** Merges `value` into a key of the service, or replaces a list. Every member gets an entry under `nodes:`. */
async function set(site: TheirZooKeeper, key: string, value: object): Promise<void> {
  const config = parse(await Deno.readTextFile(site.config));
  const service = config.services.zookeeper;
  const [parent, last] = key === "settings" ? [service.options, key] : [service, key];
  parent[last] = Array.isArray(value) ? value : { ...parent[last], ...value };
  for (const name of service.members) config.nodes[name] ??= { host: site.address(name) };
  await Deno.writeTextFile(site.config, `${stringify(config)}# end\n`);
}

/** Applies until the refusal has this advice, as a timer would; returns the output on one line. */
async function advises(site: TheirZooKeeper, advice: RegExp): Promise<string> {
  let said = "";
  await until(`apply advises ${advice}`, async () => {
    const { code, err } = await site.quorate("apply", "-v");
    said = err.replaceAll(/\s+/g, " ");
    assert.ok(code === 3 || code === 5, err);
    return advice.test(said);
  }, 90_000).catch((error: Error) => assert.fail(`${error.message}: ${said}`));
  return said;
}

furtherTest(
  "a host that is gone with its address is replaced, and does no harm when it returns",
  async (test) => {
    await using site = await TheirZooKeeper.up("zkway", 4);
    const { lab } = site;
    await adopt(site, 3);
    await using writer = await site.driver.writer();
    await lab.kill("n2");
    await zkServe(site.lab, "n1", "n3");

    await test.step("nothing is restarted before the operator allows the pause", async () => {
      const started = () => lab.each(["n1", "n3"], "systemctl show -p MainPID zookeeper");
      const before = await started();
      await advises(site, /set options.allowPause: true/);
      await set(site, "options", { allowPause: true });
      await advises(site, /put another node in its place under `members:`/);
      assert.deepEqual(await started(), before);
      await set(site, "members", ["n1", "n4", "n3"]);
    });

    await test.step("the change is interrupted with two lists in use, and the lost host returns", async () => {
      await using run = startTool(lab, ["apply", "-v"], lab.dir);
      await run.says(/try:n4 … started/, 240_000);
      // The leader gets the new list last. So the list reaches only the follower, which restarts as after a reboot.
      const [leader, follower] = await zkMode(site.lab, "n1") === "leader" ? ["n1", "n3"] : ["n3", "n1"];
      await run.says(/remove:n2 on n\d … started/, 120_000);
      await lab.must(leader, "mount --bind -o ro /etc/zk /etc/zk");
      assert.equal((await run.exited).code, 1, run.stderr());
      await lab.must(leader, "umount /etc/zk; grep ^server.2 /etc/zk/zoo.cfg");
      assert.doesNotMatch(await lab.must(follower, "cat /etc/zk/zoo.cfg"), /^server.2/m, run.stderr());
      await lab.must(follower, "systemctl restart zookeeper");
      await lab.boot("n2");
      // Its server runs with the old list, but no manager can fence it.
      await lab.cutManagement("n2");
      await lab.awaits("n2", "systemctl is-active zookeeper");
      await writer.goesOn("with two lists in use");
    });

    await test.step("the next runs finish the replacement, although one is killed", async () => {
      await using run = startTool(lab, ["apply", "-v"], lab.dir);
      await run.says(/add n4 .* reload:n\d … started/, 240_000);
      run.kill("SIGKILL");
      await run.exited;
      await site.apply();
      await site.mustBe("n1", "n3", "n4");
      await writer.goesOn("after the replacement");
      assert.equal((await lab.must("n4", "cat /srv/zk/myid")).trim(), "4", "the id 2 is not used again");
    });

    await test.step("the former server is fenced once it can be reached, and no write is lost", async () => {
      assert.notEqual(await zkMode(site.lab, "n2"), "leader");
      await lab.heal();
      await site.apply();
      assert.notEqual((await lab.on("n2", "systemctl is-active zookeeper")).code, 0);
      await writer.judged(["n4"]);
    });
  },
);

furtherTest(
  "two lost hosts of five are removed by hand as the refusal advises, and fenced when they return",
  async () => {
    await using site = await TheirZooKeeper.up("zkway5", 5);
    const { lab } = site;
    const left = ["n1", "n2", "n3"];
    await adopt(site, 5);
    for (const host of ["n4", "n5"]) await lab.kill(host);
    await zkServe(site.lab, ...left);
    await set(site, "members", left);
    const advice = await advises(
      site,
      /Run `quorate maintain \S+ --pause [^`]+`, and stop ZooKeeper on all of n1, n2, n3. Set only these/,
    );
    const { out } = await site.quorate("status");
    assert.match(
      out.replaceAll(/\s+/g, " "),
      /If (it is|they are) gone for good, keep the lost hosts powered off/,
    );
    const [pause, resume] = [...advice.matchAll(/`quorate (maintain [^`]+)`/g)].map(([, line]) =>
      line?.split(" ")
    );
    assert.equal((await site.quorate(...pause ?? assert.fail(advice))).code, 0);
    for (const host of left) await lab.must(host, "systemctl stop zookeeper");
    const [line] = /4lw\S+=\S+/.exec(advice) ?? assert.fail(advice);
    for (const host of left) {
      await lab.must(
        host,
        `sed -i '/^server.[45]=/d; s/^4lw.*/${line}/' /etc/zk/zoo.cfg; systemctl start zookeeper`,
      );
    }
    await zkServe(site.lab, ...left);
    await site.shell("n1", /`(set \/quorate "[^"]+")`/.exec(advice)?.[1] ?? assert.fail(advice));
    assert.equal((await site.quorate(...resume ?? assert.fail(advice))).code, 0);
    await site.apply();
    await lab.boot("n4");
    await site.apply();
    assert.notEqual((await lab.on("n4", "systemctl is-active zookeeper")).code, 0);
    await site.mustBe(...left);
  },
);

furtherTest("the leader is rebuilt while the other servers have different lists", async () => {
  await using site = await TheirZooKeeper.up("zkwayl", 4);
  const all = ["n1", "n2", "n3", "n4"];
  await adopt(site, 3, "srvr,conf");
  await set(site, "members", all);
  await using run = startTool(site.lab, ["apply", "-v"], site.lab.dir);
  await run.says(/wait-reloaded:n\d … started/, 240_000);
  run.kill("SIGKILL");
  await run.exited;
  await zkServe(site.lab, ...all);
  const modes = await Promise.all(all.map((host) => zkMode(site.lab, host)));
  const leader = all[modes.indexOf("leader")] ?? assert.fail(modes.join());
  const { err } = await site.exits(0, "rebuild zookeeper", leader, "-v");
  assert.match(err, /elect:n\d/);
  await site.apply();
  await site.mustBe(...all);
  assert.match(await site.shell(leader, "get /kept"), /from the start/);
});

furtherTest("a change of the list is finished although a voter runs as an observer", async () => {
  await using site = await TheirZooKeeper.up("zkwayo", 4);
  const { lab } = site;
  const old = ["n1", "n2", "n3"];
  const all = [...old, "n4"];
  await adopt(site, 3, "srvr,conf");
  await set(site, "members", all);
  // Server 4 is promoted, but no other server gets the new list.
  await using run = startTool(lab, ["apply", "-v"], lab.dir);
  await run.says(/configure:n4 … started/, 240_000);
  await lab.each(old, "mount --bind -o ro /etc/zk /etc/zk");
  assert.equal((await run.exited).code, 1, run.stderr());
  assert.match(run.stderr(), /list:n\d … started/);
  await lab.each(old, "umount /etc/zk");
  // A repair writes this list for a server that cannot find the leader with the recorded one.
  await lab.must("n4", "sed -i 's/^server.4=.*/&:observer/' /etc/zk/zoo.cfg; systemctl restart zookeeper");
  await zkServe(lab, "n4");
  assert.equal(await zkMode(lab, "n4"), "observer");
  await site.exits(0, "apply -v");
  await site.mustBe(...all);
  assert.notEqual(await zkMode(lab, "n4"), "observer");
});

furtherTest("a restored ensemble grows although its adopted whitelist lacks conf", async () => {
  await using site = await TheirZooKeeper.up("zkwayr", 3);
  await adopt(site, 3);
  assert.equal((await site.quorate("backup", "zookeeper")).code, 0);
  await site.shell("n1", "delete /kept");
  for (const { name } of site.lab.hosts) await site.lab.must(name, "systemctl stop zookeeper");
  await site.exits(0, "restore zookeeper --yes-lose-writes");
  await site.mustBe("n1", "n2", "n3");
  assert.deepEqual(await site.quorate("apply"), { code: 0, out: "", err: "" });
});
