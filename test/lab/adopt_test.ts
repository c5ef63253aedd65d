/**
 * For clusters that were built without Quorate, `init --from` writes a config whose first `apply` only writes
 * latches. After that, the clusters grow, replace members and shrink like any other.
 */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { installTls } from "../hosts/mod.ts";
import { begin, TheirEtcd } from "./adopt_etcd.ts";
import { THREE } from "./adopt_kit.ts";
import { furtherTest } from "./scope.ts";

furtherTest("a cluster on Debian's package, set up by hand with TLS, is taken over as it is", async () => {
  await using site = await TheirEtcd.up("adtls", "3.4", (lab, host) => {
    const address = lab.hosts.find((h) => h.name === host)?.address;
    const dir = "/etc/etcd/tls";
    return `--endpoints=https://${address}:2379 --cacert=${dir}/ca.crt --cert=${dir}/client.crt --key=${dir}/client.key`;
  });
  const tls = await installTls(site.lab);
  const peers = ["n1", "n2", "n3"].map((h, i) => `kv-${i + 1}=https://${site.address(h)}:2380`).join(",");
  await Promise.all(["n1", "n2", "n3"].map((host, index) => {
    const at = site.address(host);
    return site.lab.must(
      host,
      `cat >/etc/default/etcd <<'END'
# by hand
ETCD_NAME="kv-${index + 1}"
ETCD_LISTEN_PEER_URLS="https://${at}:2380"
ETCD_LISTEN_CLIENT_URLS="https://${at}:2379,https://127.0.0.1:2379"
ETCD_ADVERTISE_CLIENT_URLS="https://${at}:2379"
ETCD_INITIAL_ADVERTISE_PEER_URLS="https://${at}:2380"
ETCD_INITIAL_CLUSTER="${peers}"
ETCD_INITIAL_CLUSTER_TOKEN="kv"
ETCD_CERT_FILE=${tls.cert}
ETCD_KEY_FILE=${tls.key}
ETCD_TRUSTED_CA_FILE=${tls.ca}
ETCD_CLIENT_CERT_AUTH=true
ETCD_PEER_CERT_FILE=${tls.peerCert}
ETCD_PEER_KEY_FILE=${tls.peerKey}
ETCD_PEER_TRUSTED_CA_FILE=${tls.ca}
ETCD_PEER_CLIENT_CERT_AUTH=true
ETCD_HEARTBEAT_INTERVAL=200
END`,
    );
  }));
  await begin(site, "etcd");
  const said = await site.adopted({ more: ["-v"] });
  assert.match(said, /etcd could start there on the empty disk.*\n.*the first apply prevents that/);
  const { options, nodeOptions } = parse(await Deno.readTextFile(site.config)).services.etcd;
  assert.deepEqual(THREE.map((host) => nodeOptions[host].memberName), ["kv-1", "kv-2", "kv-3"]);
  assert.deepEqual(options.env, { ETCD_HEARTBEAT_INTERVAL: "200" });
  assert.equal(options.configureMembers, undefined, "what the options can say, Quorate keeps");
  await site.lives();
});

furtherTest(
  "a cluster with a unit, ports, a data directory and names of its own, all by flags, is taken over",
  async () => {
    await using site = await TheirEtcd.up("adodd", "3.5", (lab, host) => {
      const address = lab.hosts.find((h) => h.name === host)?.address;
      return `--endpoints=http://${address}:12379`;
    });
    const names = ["alpha", "beta", "gamma"];
    const peers = names.map((name, i) => `${name}=http://${site.address(`n${i + 1}`)}:12380`).join(",");
    await Promise.all(names.map((name, index) => {
      const at = site.address(`n${index + 1}`);
      return site.lab.must(
        `n${index + 1}`,
        `install -d -m 700 -o etcd -g etcd /srv/kv/data
cat >/etc/systemd/system/kv.service <<'END'
[Service]
User=etcd
Type=notify
ExecStart=/usr/bin/etcd --name ${name} --data-dir=/srv/kv/data --listen-peer-urls http://${at}:12380 \\
  --listen-client-urls http://0.0.0.0:12379 --advertise-client-urls http://${at}:12379 \\
  --initial-advertise-peer-urls http://${at}:12380 --initial-cluster ${peers} --initial-cluster-state new \\
  --auto-compaction-retention=1
Restart=always
[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload`,
      );
    }));
    // Remove the host key of n3 from known_hosts. Quorate must not contact a host whose key is unknown.
    await begin(site, "kv");
    const keys = await Deno.readTextFile(`${site.lab.dir}/known_hosts`);
    await Deno.writeTextFile(
      `${site.lab.dir}/known_hosts`,
      keys.split("\n").filter((l) => !l.startsWith("n3,")).join("\n"),
    );
    const refused = await site.exits(1, "init --from n1", site.config);
    assert.match(refused.err, /Member gamma at .* shows the ssh-ed25519 key SHA256:/);
    assert.match(refused.err, /echo '.*' >> .*known_hosts/);
    await Deno.writeTextFile(`${site.lab.dir}/known_hosts`, keys);

    // Quorate distinguishes a host that is down from a host whose key is not trusted.
    await site.lab.must("n3", "systemctl stop ssh");
    const partly = await site.quorate("init", "--from", "n1", "-");
    await site.lab.must("n3", "systemctl start ssh");
    assert.equal(partly.code, 0, partly.err);
    assert.match(partly.out, /^ {2}gamma: .*NOT CHECKED/m);
    assert.match(partly.err, /only record the identity of n\d, n\d on/);

    const pod = "mkdir -p /etc/kubernetes/manifests && touch /etc/kubernetes/manifests/etcd.yaml && " +
      "systemd-run -q --slice=kubepods-burstable.slice /usr/bin/etcd --data-dir=/tmp/etcd && pgrep etcd";
    await site.lab.must("n4", pod);
    const refusedPod = await site.quorate("init", "--from", "n4", site.config);
    await site.lab.must("n4", "pkill etcd; rm -r /etc/kubernetes /tmp/etcd");
    assert.equal(refusedPod.code, 78, refusedPod.err);
    assert.match(refusedPod.err, /n4: \S+etcd.yaml differs from what kubeadm writes: .*\nNext /);

    await site.adopted();
    const { options } = parse(await Deno.readTextFile(site.config)).services.etcd;
    assert.deepEqual(options, {
      unit: "kv.service",
      dataDir: "/srv/kv/data",
      envFile: "/etc/default/kv",
      clientPort: 12379,
      peerPort: 12380,
      env: { ETCD_AUTO_COMPACTION_RETENTION: "1" },
    });
    await site.lives();

    // n1 still has its original unit, with the flags of the first cluster.
    await site.becomes("n5", "n3", "n1");

    // Finally, `forget` is refused while the cluster runs, and afterwards deletes every latch.
    const latch = await site.lab.must("n5", "cat /var/lib/quorate/etcd/latch");
    const forget = ["forget", "etcd", "--yes", "--cluster-id", /^clusterId=(.*)$/m.exec(latch)?.[1] ?? ""];
    const alive = await site.quorate(...forget);
    assert.equal(alive.code, 3, alive.err);
    assert.match(alive.err, /nothing was deleted\n(.*\n)* {2}S1 .* runs on n5/);
    const hosts = ["n1", "n2", "n3", "n4", "n5"];
    await site.lab.each(hosts, "systemctl stop kv; rm -rf /srv/kv/data/*");
    const gone = await site.quorate(...forget);
    assert.equal(gone.code, 0, gone.err);
    assert.match(
      gone.out,
      /deleted: the files latch, started and intent .* on .*n5.*; this management node's memory/,
    );
    for (const host of hosts) await site.lab.must(host, "! test -e /var/lib/quorate/etcd/latch");
    assert.match((await site.quorate(...forget)).out, /^there is no record of cluster/);
    const { services: [now] } = JSON.parse((await site.quorate("status", "-o", "json")).out);
    assert.equal(now.quorum, "never-formed");
  },
);
