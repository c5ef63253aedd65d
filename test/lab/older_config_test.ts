/** A config that lacks the decisions which Quorate now asks for keeps its repairs after the upgrade. */
import assert from "node:assert/strict";
import { tls } from "./certs_etcd_kit.ts";
import { Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { executables, ManagementHost, starts, wipe } from "./older_version_kit.ts";
import { releaseTest } from "./scope.ts";

/** The last commit that sends a plain copy, and turns TLS on, without a decision in the config. */
const BEFORE_DECISIONS = "8ff00bcf0";

/** A heartbeat's receiver on the loopback of the management host. It logs the first line of each request. */
const RECEIVER =
  `systemd-run -q --unit=receiver systemd-socket-activate -l 127.0.0.1:18080 --accept --inetd \\
  sed -n -e '1w /dev/stderr' -e '/^.$/{s,.*,HTTP/1.0 204 OK\\r\\n\\r,p;q}'`;
const PINGS = "journalctl --sync; journalctl -u receiver -o cat | grep -c ' /beat ' || :";

releaseTest(
  "a config with copyTo, tls and a heartbeat repairs a wiped member after the upgrade",
  async () => {
    const { older, current } = await executables(BEFORE_DECISIONS);
    await using site = await Site.up("older-config", { hosts: 4, etcd: "3.5" });
    const { lab } = site;
    const config = site.config(THREE, { nodes: THREE, policy: { backup: undefined } });
    const mg = await ManagementHost.up(site, older, config);
    const copies = (): Promise<string> => lab.must("n4", "ls /srv/copies/metadata");
    await lab.must("n4", "mkdir -p /srv/copies && touch /srv/copies/.quorate-copies");
    await mg.run(`${RECEIVER}; quorate ca init /etc/quorate/pki; quorate apply`);
    await lab.must("n1", `etcdctl --endpoints=${site.address("n1")}:2379 put key kept`);
    await mg.configure(editConfig(config, (service, all) => {
      service.options = { ...service.options, tls: { ...tls, issue: { ca: "pki" } } };
      service.policy.backup = { every: "6h", copyTo: [`ssh://root@${site.address("n4")}/srv/copies`] };
      all.alerts = { heartbeat: "http://127.0.0.1:18080/beat" };
    }));
    await mg.run("quorate apply; quorate apply");
    const [before, oldCopies] = [await starts(site), await copies()];
    assert.match(oldCopies, /\.json/);

    await mg.changeTo(current);
    const said = await mg.run("quorate validate; quorate apply || :; quorate status");
    assert.match(said, /encryptTo/);
    assert.match(said, /plainClients/);
    assert.deepEqual(await starts(site), before);

    await wipe(site, "n2");
    const pings = Number(await mg.run(PINGS));
    const repair = await mg.run("quorate apply || :; quorate backup || :");
    const ctl = `etcdctl --endpoints=https://${
      site.address("n2")
    }:2379 --cacert=${tls.ca} --cert=${tls.cert} --key=${tls.key}`;
    assert.equal(await lab.must("n2", `${ctl} get --print-value-only key`), "kept", repair);
    assert.equal((await lab.must("n2", `${ctl} member list`)).match(/, started, .*false$/gm)?.length, 3);
    // Clients without TLS are still served, also by the repaired member.
    await lab.must("n2", `etcdctl --endpoints=http://${site.address("n2")}:2379 get key`);
    assert.ok(Number(await mg.run(PINGS)) > pings, repair);
    assert.equal(await copies(), oldCopies);
  },
);
