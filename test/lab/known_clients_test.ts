/**
 * S31 on real hosts, for every plugin: which processes count as clients, and what Quorate reports before and
 * after it disturbs a client.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import type { StatusDocument } from "../../src/features/status/json_and_exit_code.ts";
import { cephAdapter } from "../conformance/adapters/ceph.ts";
import { etcdAdapter } from "../conformance/adapters/etcd.ts";
import { kafkaAdapter } from "../conformance/adapters/kafka.ts";
import { metadAdapter } from "../conformance/adapters/metad.ts";
import { dynamicZooKeeper } from "../conformance/adapters/zookeeper.ts";
import { editConfig, type Managed, THREE } from "./managed.ts";
import { furtherTest, releaseTest } from "./scope.ts";
import { atTerminal } from "./at_terminal.ts";

/**
 * Starts a client that keeps opening overlapping connections, because some services close idle connections.
 * It exits when a connection is refused.
 */
const startClient = (site: Managed, host: string, unit: string, endpoint: string): Promise<string> =>
  site.lab.must(
    host,
    `echo 'server=${endpoint}' >/etc/${unit}.conf
echo '. $1; while exec 3<>/dev/tcp/\${server%:*}/\${server#*:}; do sleep 3 & touch $1.up; sleep 1; done; exit 1' >/etc/client.sh
printf '[Service]\\nExecStart=/bin/bash /etc/client.sh /etc/${unit}.conf\\n' >/etc/systemd/system/${unit}.service
rm -f /etc/${unit}.conf.up; systemctl daemon-reload; systemctl restart ${unit}
until [ -e /etc/${unit}.conf.up ]; do sleep 0.1; done`,
  );

async function clients(site: Managed, config: string): Promise<Record<string, string>> {
  const { services: [service] }: StatusDocument = JSON.parse(
    (await site.exits(config, 0, "status -o json")).out,
  );
  assert.ok(service?.clients);
  return Object.fromEntries(
    service.clients.map(({ name, state, list }) => [name, `${state} ${list.origin} ${list.members}`]),
  );
}

const services = [
  { adapter: etcdAdapter({ etcd: "3.4" }), test: releaseTest },
  { adapter: metadAdapter, test: furtherTest },
  { adapter: dynamicZooKeeper, test: furtherTest },
  { adapter: cephAdapter(), test: furtherTest },
  { adapter: kafkaAdapter("4.4"), test: furtherTest },
];

for (const { adapter, test } of services) {
  test(`${adapter.name}: clients come and go without an alert, and none is stranded or left failed silently`, async () => {
    await using site = await adapter.up(5);
    const { lab, service } = site;
    const alerts = `${lab.dir}/alerts`;
    const config = await site.formed(THREE, {
      nodes: [...THREE, "n4"],
      policy: { alertAfter: "0s", deadAfter: "0s" },
    });
    editConfig(config, (_, all) => all.alerts = { command: ["/usr/bin/tee", "-a", alerts] });
    assert.deepEqual(await clients(site, config), {}, "neither the peers nor Quorate are clients");

    const [first = "", , third = ""] = (await site.exits(config, 0, `endpoints ${service} -o zookeeper`)).out
      .trim().split(",");
    await startClient(site, "n2", "app", third);
    await startClient(site, "n1", "visitor", first);
    await startClient(site, "n5", "visitor", first);
    await site.applied(config);
    await lab.each(["n1", "n5"], "systemctl stop visitor");
    await site.applied(config);
    assert.deepEqual(await clients(site, config), {
      "app.service on n2": "connected read n3",
      [site.address("n5")]: "gone assumed n1,n2,n3",
    });
    assert.equal(existsSync(alerts), false);

    await startClient(site, "n5", "visitor", first);
    await site.applied(config);
    await Promise.all(THREE.map((host) => lab.must(host, `systemctl stop ${site.unitOn(host)}`)));
    await lab.awaits("n2", "systemctl is-failed app");
    await lab.awaits("n5", "systemctl is-failed visitor");
    const repair = await site.prints(config, 0, "apply");
    assert.ok(repair.includes(`${site.address("n5")} has not reconnected`), repair);
    assert.match(Deno.readTextFileSync(alerts), /app\.service on n2 has failed/);
    assert.match(await site.prints(config, 3, "status --check -v"), /app\.service on n2 +failed/);
    await lab.must("n2", /run `([^`]+)` on n2/.exec(repair)?.[1] ?? assert.fail(repair));
    await site.exits(config, 0, "apply --clients-updated");
    assert.doesNotMatch(await site.prints(config, 0, "status"), /reconnected|has failed/);

    editConfig(config, (one) => one.members = ["n1", "n2", "n4"]);
    const refused = await site.prints(config, 3, "apply");
    assert.match(refused, /app\.service on n2 lists no member.*--accept S31/s);
    assert.ok(refused.includes(third.replace(site.address("n3"), site.address("n4"))), refused);
    if (test !== releaseTest) return;

    const accepted = await atTerminal(site, config, "apply --accept S31", (word) => word);
    assert.equal(accepted.code, 0, accepted.text);
    assert.match(await site.prints(config, 3, "status --check"), /app\.service on n2 lists no member/);
    await startClient(site, "n2", "app", third.replace(site.address("n3"), site.address("n4")));
    await site.applied(config);
    await site.exits(config, 0, "status --check");

    Deno.removeSync(alerts);
    await lab.kill("n4");
    editConfig(config, (one) => one.members = THREE);
    assert.match(
      await site.prints(config, 0, "apply"),
      /after this change, app\.service on n2 lists no member/,
    );
    assert.match(Deno.readTextFileSync(alerts), /app\.service on n2 lists no member/);
    await startClient(site, "n2", "app", first);
    assert.doesNotMatch(await site.prints(config, 0, "status"), /app\.service/);
  });
}
