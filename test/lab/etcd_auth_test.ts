/**
 * With authentication on, the credentials come from a file on each node. Without that file, Quorate changes
 * nothing.
 */
import assert from "node:assert/strict";
import type { EtcdVersion } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { rotating, variants } from "./scope.ts";

const CTL_ENV = "/root/ctl.env";

for (const [etcd, test] of variants<EtcdVersion>(["3.5"], rotating(["3.7", "3.4", "3.6"]))) {
  test(`etcd ${etcd} with authentication on: ctlEnv holds the credentials`, (t) => authenticated(etcd, t));
}

async function authenticated(etcd: EtcdVersion, test: Deno.TestContext): Promise<void> {
  await using site = await Site.up("auth", { hosts: 4, etcd });
  const { lab } = site;
  const hosts = ["n1", "n2", "n3", "n4"];
  await site.formed(["n1", "n2", "n3"]);
  for (const host of hosts) {
    await lab.must(host, `umask 077; echo 'ETCDCTL_USER="root:pass word"' >${CTL_ENV}`);
  }
  for (
    const command of [
      "user add 'root:pass word'",
      "role add root",
      "user grant-role root root",
      "auth enable",
    ]
  ) {
    const { code, err } = await site.etcdctl("n1", command);
    assert.equal(code, 0, err);
  }
  site.witness = "--user 'root:pass word'";
  const options = { ctlEnv: CTL_ENV };
  const three = site.config(["n1", "n2", "n3"], { options });
  const four = site.config(hosts, { options });

  await test.step("a member joins", async () => {
    // Each query costs etcd a password hash, so on a busy machine one run may get too few answers. The next
    // run then continues.
    await site.applied(four);
    await site.mustBeSteady(four, ...hosts);
  });

  await test.step("a member leaves", async () => {
    await site.applied(three);
    await site.mustBeSteady(three, "n1", "n2", "n3");
  });

  await test.step("without ctlEnv, Quorate reports that authentication is on, and changes nothing", async () => {
    await site.refuses(site.config(hosts), "S24", /authentication is on.*options\.ctlEnv/);
  });
}
