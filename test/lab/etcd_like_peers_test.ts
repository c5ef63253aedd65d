/** The members' settings are changed by hand after the adoption, and each kind of join gives the new member their values. */
import assert from "node:assert/strict";
import { installContainers } from "../hosts/containers.ts";
import {
  adopt,
  ENV_FILE,
  givenTo,
  startMembers,
  usualSettings,
  type Variables,
  wipe,
  writeFlags,
  writeVariables,
} from "./etcd_by_hand.ts";
import { THREE } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest, releaseTest } from "./scope.ts";

const QUOTA = "ETCD_QUOTA_BACKEND_BYTES";
const ADOPTED = { [QUOTA]: "1073741824", ETCD_LOG_LEVEL: "warn" };
const RAISED = "4294967296";

async function restart(site: Site, host: string): Promise<void> {
  await site.lab.must(host, "systemctl restart etcd");
  await site.serving(host);
}

/** etcd itself reports the quota. */
async function mustHaveRaisedQuota(site: Site, host: string): Promise<void> {
  assert.match(
    await site.driver.must(host, "endpoint status -w json"),
    new RegExp(`"dbSizeQuota":${RAISED}`),
  );
}

releaseTest("a joiner gets the flags that its peers were given after the adoption", async (test) => {
  await using site = await Site.up("etcd-peers", { hosts: 5, etcd: "3.6" });
  const withFlags = (host: string, flags: Variables) => writeFlags(site, host, flags);
  for (const host of THREE) {
    await writeVariables(site, host, usualSettings(site, host));
    await withFlags(host, ADOPTED);
  }
  await startMembers(site);
  await adopt(site);
  const options = { configureMembers: true };
  const three = await site.formed(THREE, { options });
  assert.doesNotMatch(await site.prints(three, 0, "status -v"), /will not change|does not know/);
  const changed = {
    ...ADOPTED,
    [QUOTA]: RAISED,
    ETCD_EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT: "true",
    ETCD_MAX_WALS: "7",
  };
  const four = site.config([...THREE, "n4"], { options });

  await test.step("a join is refused while the peers disagree", async () => {
    await withFlags("n1", changed);
    await restart(site, "n1");
    await site.refuses(four, "S12", /disagree on ETCD_FEATURE_GATES.LeaseCheckpoint/);
  });

  await test.step("a new member gets their values, and keeps them", async () => {
    for (const host of ["n2", "n3"]) {
      await withFlags(host, changed);
      await restart(site, host);
    }
    await site.converges(four, ...THREE, "n4");
    await site.apply(four);
    await mustHaveRaisedQuota(site, "n4");
    const given = await givenTo(site, "n4");
    assert.match(given, /^ETCD_FEATURE_GATES=LeaseCheckpoint=true$/m);
    assert.doesNotMatch(given, /MAX_WALS/);
    assert.match((await site.quorate(four, "status")).out, /ETCD_QUOTA_BACKEND_BYTES/);
  });

  const replaced = site.config(["n1", "n2", "n3", "n5"], { options });
  await test.step("a successor with another value as a flag is refused, and joins without that flag", async () => {
    await withFlags("n5", ADOPTED);
    await site.refuses(replaced, "S12", /ETCD_QUOTA_BACKEND_BYTES is 1073741824 in etcd.service/);
    await withFlags("n5", {});
    await site.converges(replaced, "n1", "n2", "n3", "n5");
    await mustHaveRaisedQuota(site, "n5");
  });

  await test.step("a rebuilt and a wiped member get a value that they have missed", async () => {
    for (const host of THREE) {
      await withFlags(host, { ...changed, ETCD_MAX_TXN_OPS: "500" });
      await restart(site, host);
    }
    await site.exits(replaced, 0, "rebuild metadata n5 --yes");
    assert.match(await givenTo(site, "n5"), /^ETCD_MAX_TXN_OPS=500$/m);
    await site.lab.must("n5", `sed -i /MAX_TXN_OPS/d ${ENV_FILE}`);
    await wipe(site, "n5");
    await site.converges(replaced, "n1", "n2", "n3", "n5");
    assert.match(await givenTo(site, "n5"), /^ETCD_MAX_TXN_OPS=500$/m);
    await mustHaveRaisedQuota(site, "n5");
  });
});

furtherTest("a joiner gets the variables of its peers, whose files Quorate leaves unchanged", async () => {
  await using site = await Site.up("etcd-peers", { hosts: 4, etcd: "3.7" });
  const settingsOf = (host: string, more: Variables): Variables => ({
    ...usualSettings(site, host),
    ETCD_LISTEN_CLIENT_HTTP_URLS: `http://${site.address(host)}:2382`,
    ...more,
  });
  for (const host of THREE) await writeVariables(site, host, settingsOf(host, ADOPTED));
  await startMembers(site);
  await adopt(site);
  const options = { configureMembers: false };
  await site.formed(THREE, { options });
  for (const host of THREE) {
    await writeVariables(
      site,
      host,
      settingsOf(host, { [QUOTA]: RAISED, ETCD_AUTO_COMPACTION_RETENTION: "8" }),
    );
    await restart(site, host);
  }
  await site.lab.kill("n3");
  await site.converges(
    site.config(["n1", "n2", "n4"], { options, policy: { deadAfter: "1s" } }),
    "n1",
    "n2",
    "n4",
  );
  await mustHaveRaisedQuota(site, "n4");
  const given = await givenTo(site, "n4");
  assert.match(given, /^ETCD_AUTO_COMPACTION_RETENTION=8$/m);
  assert.ok(given.includes(`ETCD_LISTEN_CLIENT_HTTP_URLS=http://${site.address("n4")}:2382`), given);
});

furtherTest("a joiner in a container gets the flag that its peer was given after the adoption", async () => {
  await using site = await Site.up("etcd-peers", { hosts: 2, etcd: "3.5" });
  await installContainers(site.lab, "podman", "etcd");
  const writeUnit = (host: string, flags = "") =>
    site.lab.must(
      host,
      `mkdir -p ${DATA} && cat >/etc/systemd/system/etcd.service && systemctl daemon-reload`,
      {
        stdin:
          `[Service]\nExecStart=/usr/bin/podman run --rm --name etcd --network host --env-file ${ENV_FILE} ` +
          `-v ${DATA}:${DATA} lab.invalid/etcd:1 etcd ${flags}\n[Install]\nWantedBy=multi-user.target\n`,
      },
    );
  for (const host of ["n1", "n2"]) {
    await writeVariables(site, host, usualSettings(site, host, [host]));
    await writeUnit(host);
  }
  await startMembers(site, ["n1"]);
  await adopt(site);
  assert.doesNotMatch(
    await site.prints(await site.formed(["n1"]), 0, "status -v"),
    /will not change|does not know/,
  );
  await writeUnit("n1", "--max-txn-ops=500");
  await restart(site, "n1");
  await site.converges(site.config(["n1", "n2"]), "n1", "n2");
  assert.match(await givenTo(site, "n2"), /^ETCD_MAX_TXN_OPS=500$/m);
});
