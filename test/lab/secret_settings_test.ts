/** A secret setting is in no output, in no record, and in no file that other users of a node can read. */
import assert from "node:assert/strict";
import { adopt, startMembers, usualSettings, wipe, writeVariables } from "./etcd_by_hand.ts";
import { Site } from "./kit.ts";
import { type Managed, THREE } from "./managed.ts";
import { releaseTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const SECRET = "Sup3rSecretPw";
const NOBODY = "setpriv --reuid 65534 --regid 65534 --clear-groups";

/** Applies the config, and asserts that no command, record or node discloses the secret. */
async function applySecretly(site: Managed, config: string): Promise<void> {
  const lines = ["plan -v", "plan -o json", "plan -o sh", "status -o json", "apply -o json", "journal -v"];
  for (const line of lines) {
    assert.doesNotMatch(await site.prints(config, 0, line), new RegExp(`.*${SECRET}.*`), line);
  }
  assert.equal((await site.lab.exec(["grep", "-rl", SECRET, site.state])).stdout, "");
  for (const host of THREE) {
    const find = `grep -rls ${SECRET} /etc /run /var/lib/quorate`;
    assert.notEqual((await site.lab.on(host, find)).stdout, "", `${host} has the secret`);
    assert.equal((await site.lab.on(host, `${NOBODY} ${find}`)).stdout, "", host);
  }
  await site.mustBe(...THREE);
}

/** Opens the file as an earlier release has left it. It must be closed without a restart. */
async function closesAgain(site: Managed, config: string, file: string): Promise<void> {
  const processes = () => site.lab.each(THREE, `systemctl show -p InvocationID ${site.unit}`);
  const before = await processes();
  await site.lab.each(THREE, `chmod 644 ${file}`);
  await applySecretly(site, config);
  assert.deepEqual(await processes(), before);
  await site.mustBeSteady(config);
}

releaseTest("etcd's environment file and config file keep a secret", async (test) => {
  await using site = await Site.up("secrets", { hosts: 3, etcd: "3.5" });
  const configWith = (suffix: string): string =>
    site.config(THREE, {
      options: { env: { ETCD_EXPERIMENTAL_DISTRIBUTED_TRACING_INSTANCE_ID: `password=${SECRET}${suffix}` } },
    });

  await test.step("in the environment file", async () => {
    for (const host of THREE) await writeVariables(site, host, usualSettings(site, host));
    await startMembers(site);
    await adopt(site);
    await applySecretly(site, configWith("1"));
    await closesAgain(site, configWith("1"), "/etc/default/etcd");
  });

  await test.step("in a config file that belongs to root, also when a member joins again", async () => {
    await site.reset();
    for (const host of THREE) {
      const stdin = Object.entries(usualSettings(site, host)).filter(([key]) => key !== "ETCD_BCRYPT_COST")
        .map(([key, value]) => `${key.slice("ETCD_".length).toLowerCase().replaceAll("_", "-")}: ${value}\n`);
      await site.lab.must(host, "install -m 644 /dev/stdin /etc/etcd.yml", { stdin: stdin.join("") });
      await writeVariables(site, host, { ETCD_CONFIG_FILE: "/etc/etcd.yml" });
    }
    await startMembers(site);
    await adopt(site);
    await site.apply(site.config(THREE));
    await applySecretly(site, configWith("2"));
    assert.equal((await site.lab.must("n1", "stat -c '%a %U %G' /etc/etcd.yml")).trim(), "640 root etcd");
    await closesAgain(site, configWith("2"), "/etc/etcd.yml");
    await wipe(site, "n3");
    await applySecretly(site, configWith("2"));
  });
});

releaseTest("a dynamic ZooKeeper ensemble keeps a secret in zoo.cfg, which its servers rewrite", async () => {
  await using site = await Ensemble.up("zksecret", 3);
  const options = { settings: { "ssl.keyStore.password": SECRET } };
  await site.apply(site.config(THREE, { options }));
  await applySecretly(site, site.config(THREE, { options }));
  await closesAgain(site, site.config(THREE, { options }), site.settingsFile);
});
