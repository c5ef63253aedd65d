/**
 * All servers refuse clients that do not log in with SASL. The ensemble is formed, changed while a client
 * writes, and recovered after it loses its majority. `test/fleets/zookeeper-sasl` covers an adopted ensemble,
 * and unit tests cover the login in every run.
 */
import assert from "node:assert/strict";
import { loggedIn, SMALL_JVM, zkShellWith } from "../hosts/mod.ts";
import { ZooKeeperDriver } from "../drivers/zookeeper.ts";
import { furtherTest } from "./scope.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

const JAAS = "/etc/zookeeper/jaas.conf";
const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const client = (user: string, password: string) =>
  `Client { ${MODULE} username="${user}" password="${password}"; };\n`;
const file = (user: string, password: string) =>
  `Server { ${MODULE} user_admin="first" user_app="second"; };\n${client(user, password)}`;

for (const membership of ["dynamic", "static"] as const) {
  furtherTest(
    `a ${membership} ensemble whose clients need SASL is changed, repaired and recovered`,
    async (test) => {
      await using site = await Ensemble.up(`zkin-${membership}`, 4, membership);
      const { lab } = site;
      const all = lab.hosts.map((h) => h.name);
      const logIn = (user: string, password: string, hosts = all) =>
        Promise.all(
          hosts.map((host) =>
            lab.must(host, `cat >${JAAS} && chmod 644 ${JAAS}`, { stdin: file(user, password) })
          ),
        );
      await logIn("admin", "first");
      const mine = `${lab.dir}/client.conf`;
      await Deno.writeTextFile(mine, client("app", "second"));
      const flags = loggedIn(mine);
      const shell = (host: string, ...lines: readonly string[]) =>
        zkShellWith(flags, lab, [site.server(host)], ...lines);
      const config = (...members: readonly string[]) =>
        site.config(members, {
          policy: { deadAfter: "0s" },
          options: {
            clientSasl: JAAS,
            jvm: `-Xmx128m ${SMALL_JVM} -Djava.security.auth.login.config=${JAAS}`,
            settings: {
              "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
              sessionRequireClientSASLAuth: "true",
              "4lw.commands.whitelist": "srvr,conf",
            },
          },
        });
      const become = async (...members: readonly string[]): Promise<void> => {
        assert.doesNotMatch((await site.apply(config(...members))).err, /could not be compared/);
        assert.deepEqual(await site.quorate(config(...members), "apply"), { code: 0, out: "", err: "" });
        for (const host of members) {
          assert.match(await shell(host, "sync /", "get /kept"), /^from the start$/m);
        }
      };
      await site.apply(config("n1", "n2", "n3"));
      assert.doesNotMatch(await site.shell(["n1"], "create /stranger"), /Created/);
      await shell("n1", 'create /kept "from the start"');
      let left: readonly string[] = ["n1", "n2", "n3"];

      await test.step("the members change while a client writes", async () => {
        await using writer = await new ZooKeeperDriver(lab, { flags }).writer();
        await writer.goesOn("at first");
        await become("n1", "n2", "n3", "n4");
        const leader = await site.leader(all);
        const [victim = ""] = all.filter((host) => host !== leader);
        await lab.on(victim, "systemctl stop zookeeper");
        await lab.wipe(victim, DATA);
        await become(...all);
        left = all.filter((host) => host !== leader);
        await become(...left);
        await writer.goesOn("after all of it");
        await writer.judged(left);
      });

      await test.step("a failed login is reported with its cause, and no server is changed", async () => {
        const refused = async (says: RegExp, ...members: readonly string[]) => {
          const before = await site.revisions();
          const { err } = await site.exits(config(...members), 3, "apply -v");
          assert.match(err, says);
          assert.equal(await site.revisions(), before, "nothing was touched");
        };
        await logIn("admin", "wrong");
        await refused(/refuses the user admin or the password in \/etc\/zookeeper\/jaas\.conf/, ...left);
        await logIn("admin", "first");
        const [one = ""] = left;
        await lab.must(one, `mv ${JAAS} ${JAAS}.away`);
        await refused(/cannot read \/etc\/zookeeper\/jaas\.conf/, ...all);
        await lab.must(one, `mv ${JAAS}.away ${JAAS}`);
        if (membership === "static") return;
        const own = "/var/lib/quorate/coordination/super";
        await lab.each(left, `mv ${own} /root/`);
        await refused(/the user that Quorate logs in as on .* is not allowed to change the members/, ...all);
        await lab.each(left, `mv /root/super ${own}`);
      });

      await test.step("the ensemble is recovered from one server", async () => {
        const [kept = "", ...gone] = left;
        await Promise.all(gone.map((host) => lab.kill(host)));
        const args = ["--yes-lose-writes", ...gone.flatMap((host) => ["--gone", host])];
        await site.exits(config(kept), 0, "recover coordination", ...args);
        await become(kept);
      });
    },
  );
}
