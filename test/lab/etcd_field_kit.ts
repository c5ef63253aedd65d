/**
 * Faults that operators of etcd have reported, reproduced on real hosts.
 *
 * @module
 */
import assert from "node:assert/strict";
import { DATA, type Site } from "./kit.ts";

export const THREE = ["n1", "n2", "n3"];
export const DATABASE = `${DATA}/member/snap/db`;

/** Writes this many keys below a prefix. */
export async function write(site: Site, host: string, prefix: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) await site.put(host, `${prefix}/${i}`, "v");
}

/** How many keys below a prefix each of these members has. */
export const counts = (site: Site, hosts: readonly string[], prefix: string): Promise<readonly number[]> =>
  Promise.all(hosts.map(async (host) => {
    const { code, out, err } = await site.etcdctl(host, `get ${prefix}/ --prefix --keys-only`);
    assert.equal(code, 0, err);
    return out.split("\n").filter((line) => line !== "").length;
  }));

/** The number of keys that `diverge` writes. */
export const KEYS = 12;

/** Makes a member skip writes, as after a crash between two commits: its database claims entries that it never applied. */
export async function diverge(site: Site, host: string, other: string, prefix: string): Promise<void> {
  await site.lab.must(
    host,
    `systemctl stop etcd && perl -0777 -pi -e 's/consistent_index\\K(.{8})/pack("Q>", unpack("Q>", $1) + 6)/gse' ${DATABASE} &&
    chown etcd: ${DATABASE}`,
  );
  await site.serving(other);
  await write(site, other, prefix, KEYS);
  await site.lab.must(host, "systemctl start etcd");
  await site.serving(host);
  const [good, bad = KEYS] = await counts(site, [other, host], prefix);
  assert.ok(good === KEYS && bad < KEYS, `${host} has ${bad} of ${good} keys`);
}

/** Stops a member, damages its files with a script that runs in `member/`, and starts it without success. */
export async function damage(site: Site, host: string, script: string): Promise<void> {
  await site.lab.must(
    host,
    `systemctl stop etcd && cd ${DATA}/member && ${script} && systemctl start --no-block etcd`,
  );
  await site.lab.awaits(host, "systemctl is-failed -q etcd", 60_000);
}

/** Overwrites both meta pages of the database. */
export const ZEROED = "dd if=/dev/zero of=snap/db bs=4096 count=2 conv=notrunc status=none";

/** Gives a host a unit that requires etcd, as Patroni's often does, and starts it. */
export const addDependent = (site: Site, host: string): Promise<string> =>
  site.lab.must(
    host,
    `printf '[Unit]\\nAfter=etcd.service\\nRequires=etcd.service\\n[Service]\\nExecStart=/bin/sleep infinity\\n' \\
      >/etc/systemd/system/patroni.service && systemctl daemon-reload && systemctl start patroni`,
  );

/** Starts three members by hand, each with etcd's own config file. `more`: further lines of that file. */
export async function startWithConfigFile(site: Site, more = "", scheme = "http"): Promise<void> {
  const url = (address: string, port: number): string => `${scheme}://${address}:${port}`;
  const first = site.lab.hosts.filter(({ name }) => THREE.includes(name));
  await Promise.all(first.map(({ name, address }) =>
    site.lab.must(
      name,
      `mkdir -p /etc/etcd && cat >/etc/etcd/etcd.yaml <<end
name: ${name}
data-dir: ${DATA}
bcrypt-cost: 4
initial-cluster: ${first.map((h) => `${h.name}=${url(h.address, 2380)}`).join(",")}
initial-advertise-peer-urls: ${url(address, 2380)}
listen-peer-urls: ${url(address, 2380)}
listen-client-urls: ${url(address, 2379)},${url("127.0.0.1", 2379)}
advertise-client-urls: ${url(address, 2379)}
${more}
end
cat >/etc/systemd/system/etcd.service <<end
[Service]
Type=notify
User=etcd
ExecStart=/usr/bin/etcd --config-file /etc/etcd/etcd.yaml
[Install]
WantedBy=multi-user.target
end
systemctl daemon-reload && systemctl enable -q --now etcd`,
    )
  ));
  await site.serving("n1");
}

/** Turns authentication on, and returns the options that name the credentials. */
export async function enablePasswords(site: Site): Promise<{ readonly ctlEnv: string }> {
  const ctlEnv = "/root/ctl.env";
  for (const { name } of site.lab.hosts) {
    await site.lab.must(name, `echo ETCDCTL_USER=root:example >${ctlEnv}`);
  }
  for (
    const command of ["user add root:example", "role add root", "user grant-role root root", "auth enable"]
  ) {
    const { code, err } = await site.etcdctl("n1", command);
    assert.equal(code, 0, err);
  }
  site.witness = "--user root:example";
  return { ctlEnv };
}
