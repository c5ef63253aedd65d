/** Firewalls between members, and units that depend on the service: what only a real kernel and a real systemd show. */
import assert from "node:assert/strict";
import { provide } from "../hosts/setup.ts";
import { DATA, Site } from "./kit.ts";
import { editConfig } from "./managed.ts";
import { furtherStep } from "./scope.ts";

const DEPENDENT = (needs: string) =>
  `[Unit]\nAfter=${needs}\nRequires=${needs}\n[Service]\nExecStart=/bin/sleep infinity\n`;

Deno.test("a change is refused if a port is blocked, or if it would stop a dependent unit", async (test) => {
  await provide({ iptables: "a firewall that rejects connections" });
  await using site = await Site.up("network", { hosts: 4 });
  const { lab } = site;
  await site.formed(["n1", "n2", "n3"]);
  /** The firewall rules are set from outside, because the hosts may not change their own network. */
  const firewall = async (host: string, rule: string) => {
    const args = ["netns", "exec", `ql.${lab.name}.${host}`, "iptables", ...rule.split(" ")];
    const { code, stderr } = await new Deno.Command("ip", { args }).output();
    assert.equal(code, 0, new TextDecoder().decode(stderr));
  };

  await test.step("a dead member stays until the new node's peer port can be reached", async () => {
    await firewall("n4", "-A INPUT -p tcp --dport 2380 -j REJECT");
    await lab.must("n3", "systemctl stop etcd");
    const { err } = await site.apply(site.config(["n1", "n2", "n4"]), 3);
    assert.match(err, /S28 .*n1 cannot reach n4 at .*, peer port 2380 \(refused\)/);
    assert.equal((await site.members("n1")).length, 3);
    assert.equal(await lab.must("n4", "ss -Hlnt 'sport = 2380 or sport = 2379'"), "", "no listener is left");
    await site.formed(["n1", "n2", "n3"]);
  });

  await test.step("status and hosts report voters that cannot reach each other", async () => {
    const n2 = lab.hosts.find((h) => h.name === "n2")?.address;
    await firewall("n3", `-A INPUT -s ${n2} -p tcp --dport 2380 --syn -j REJECT`);
    const config = site.config(["n1", "n2", "n3"]);
    const { out } = await site.quorate(config, "status");
    assert.match(
      out,
      /3 of 3 voters healthy\. It tolerates no failure[^]*n2 cannot reach n3 at .*, peer port 2380/,
    );
    assert.match((await site.quorate(config, "hosts")).out, /open TCP port 2380 of n3 for n2/);
    await firewall("n3", "-F INPUT");
  });

  await furtherStep(
    test,
    "a voter is tested at its recorded endpoint, also if that is not the config's",
    async () => {
      const config = site.config(["n1", "n2", "n3"], { options: { configureMembers: false } });
      const moved = await site.follower();
      const other = ["n1", "n2", "n3"].find((host) => host !== moved) ?? "";
      const record = async (host: string) =>
        await lab.must(
          other,
          `etcdctl member update ${await site.memberId(moved)} --peer-urls http://${host}:2380`,
        );
      for (
        const [host, why] of [["elsewhere.invalid", "unknown name"], [
          "localhost",
          "a loopback address",
        ]] as const
      ) {
        await record(host);
        const { out } = await site.quorate(config, "status");
        assert.match(out, /tolerates no failure/);
        assert.match(out, new RegExp(`the member list has ${moved} at http://${host}:2380`));
        assert.match(
          out,
          new RegExp(`${other} cannot reach ${moved} at ${host}, peer port 2380 \\(${why}\\)`),
        );
      }
      await record(moved);
      assert.match((await site.quorate(config, "status")).out, /tolerates 1 failure[^]*the member list has/);
      await record("elsewhere.invalid");
      await site.apply(site.config(["n1", "n2", "n3"]));
      assert.doesNotMatch((await site.quorate(config, "status")).out, /the member list has|cannot reach/);
    },
  );

  await test.step("a removal that stops other units is refused, and a rebuild starts them again", async () => {
    await lab.must("n3", "cat >/etc/systemd/system/patroni.service", { stdin: DEPENDENT("etcd.service") });
    await lab.must("n3", "cat >/etc/systemd/system/pool.service", { stdin: DEPENDENT("patroni.service") });
    await lab.must("n3", "systemctl daemon-reload && systemctl start pool");
    await site.refuses(site.config(["n1", "n2"]), "S29", /patroni.service, pool.service/);
    const config = site.config(["n1", "n2", "n3"]);
    const plan = await site.quorate(config, "rebuild", "metadata", "n3", "--dry-run");
    assert.match(plan.out, /also stops patroni.service, pool.service/);
    await site.exits(config, 0, "rebuild metadata n3");
    assert.match(await lab.must("n3", `ls -d ${DATA}.quorate-*`), /quorate-\d+T/);
    await site.mustBe("n1", "n2", "n3");
    await lab.awaits("n3", "systemctl is-active pool");
    await site.mustBeSteady(config);
  });

  await test.step("a playbook that opens the ports runs before the network is checked", async () => {
    const config = site.config(["n1", "n2", "n3", "n4"]);
    const withStep = async (name: string, command: string) => {
      await Deno.writeTextFile(
        `${config}.${name}.ts`,
        `import { extend, management, nothing, run, sh, step } from "quorate";
        import { etcdPlaybook } from "quorate/plugins/etcd";
        const open = step("open", run(sh\`${command}\`), { on: management, effect: nothing, idempotent: true });
        export default extend(etcdPlaybook, { add: { before: { "register-learner": () => [open] } } });`,
      );
      editConfig(config, (service) => service.playbook = `${config}.${name}.ts`);
    };
    await withStep("idle", "true");
    assert.match((await site.quorate(config, "apply")).err, /S28 .*cannot reach n4|cannot reach n4.*\(S28\)/);
    assert.equal((await site.members("n1")).length, 3);
    await withStep("opens", `ip netns exec ql.${lab.name}.n4 iptables -F INPUT`);
    await site.reaches(config, "n1", "n2", "n3", "n4");
  });
});
