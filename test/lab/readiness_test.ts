/**
 * Anything that an emergency would need and that is missing is reported while the cluster is healthy. The
 * report ends when its cause is gone.
 */
import assert from "node:assert/strict";
import type { Lab } from "../hosts/mod.ts";
import { Monitors } from "./ceph_kit.ts";
import { enablePasswords, THREE } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";
import type { Ran } from "./managed.ts";
import { furtherTest } from "./scope.ts";

interface Fault {
  readonly host: string;
  readonly cause: string;
  readonly cure: string;
  readonly reported: RegExp;
}

/** Injects each fault, and expects `status --check` to report it until it is fixed. */
async function reportsEach(lab: Lab, check: () => Promise<Ran>, faults: readonly Fault[]): Promise<void> {
  const isReady = async (): Promise<void> => {
    const { code, out, err } = await check();
    assert.equal(code, 0, out + err);
    assert.doesNotMatch(out, /To fix it/);
  };
  await isReady();
  for (const { host, cause, cure, reported } of faults) {
    await lab.must(host, cause);
    const { code, out, err } = await check();
    assert.match(out, reported);
    assert.equal(code, 3, out + err);
    await lab.must(host, cure);
  }
  await isReady();
}

const hidden = (host: string, path: string, reported: RegExp): Fault => ({
  host,
  cause: `mv ${path} ${path}.hidden`,
  cure: `mv ${path}.hidden ${path}`,
  reported,
});

const listening = (host: string, port: number): Fault => ({
  host,
  cause:
    `systemd-run -q --unit=other perl -MIO::Socket::INET -e '@ARGV = IO::Socket::INET->new(LocalPort => ${port}, Listen => 9); sleep' &&
    until ss -ltn | grep -q :${port}; do sleep 0.1; done`,
  cure: "systemctl stop other",
  reported: new RegExp(`replacement by a spare would fail on ${host}: port ${port} of ${host} is in use`),
});

/** Fails if the work changes a file outside the members' data, or leaves a temporary folder or a unit behind. */
async function changesNothing(lab: Lab, work: () => Promise<unknown>): Promise<void> {
  const onAll = (script: string) => Promise.all(lab.hosts.map(({ name }) => lab.must(name, script)));
  await onAll("touch /root/before");
  await work();
  const changed = await onAll(
    `find /etc /var/lib /var/cache /run/quorate* \\( -name member -o -name store.db -o -path /var/lib/systemd \\) -prune -o \\
    -newer /root/before -print 2>/dev/null; systemctl list-units -q 'quorate*'`,
  );
  assert.deepEqual(changed, lab.hosts.map(() => ""));
}

for (const etcd of ["3.4", "3.7"] as const) {
  furtherTest(
    `etcd ${etcd}: missing rights, tools and room, and a spare that cannot start, are reported`,
    async () => {
      await using site = await Site.up("ready-etcd", { hosts: 4, etcd });
      const { lab } = site;
      await site.formed(THREE);
      const options = await enablePasswords(site);
      const config = site.config(THREE, { options, spares: ["n4"] });
      for (
        const line of [
          "user add app:example",
          "role add app",
          "role grant-permission app read quorate",
          "user grant-role app app",
        ]
      ) {
        assert.equal((await site.etcdctl("n1", line)).code, 0, line);
      }
      const check = () => site.quorate(config, "status", "--check");
      await changesNothing(lab, check);

      const login = (user: string): string => `echo ETCDCTL_USER=${user}:example >${options.ctlEnv}`;
      await reportsEach(lab, check, [
        {
          host: "n2",
          cause: login("app"),
          cure: login("root"),
          reported:
            /backup, repair and .* would fail on n2: Quorate's etcd user app lacks the role root.* grant-role app root/,
        },
        {
          host: "n4",
          cause: login("app"),
          cure: login("root"),
          reported: /spare would fail on n4: .* lacks the role root/,
        },
        ...etcd === "3.7"
          ? [hidden("n1", "/usr/bin/etcdutl", /recover and restore would fail on n1: no working etcdutl/)]
          : [],
        hidden(
          "n4",
          "/usr/bin/etcd",
          /the spare n4 could not replace n\d, n\d or n\d: n4 lacks \/usr\/bin\/etcd/,
        ),
        listening("n4", 2380),
        {
          host: "n3",
          cause: `touch ${DATA}/notes.txt`,
          cure: `rm ${DATA}/notes.txt`,
          reported: /repair would fail on n3: .* not etcd's: notes.txt/,
        },
        {
          host: "n3",
          cause: "mount -t tmpfs -o size=8m none /mnt && cp -a /var/lib/quorate/. /mnt && " +
            "mount --bind /mnt /var/lib/quorate",
          cure: "umount /var/lib/quorate /mnt",
          reported: /backup would fail on n3: \d+ MiB are needed in \/var\/lib\/quorate/,
        },
      ]);

      await lab.must("n2", login("app"));
      assert.match(
        (await site.quorate(config, "apply")).err,
        /lacks the role root/,
        "a run warns after the config has changed",
      );
      assert.deepEqual(await site.quorate(config, "apply"), { code: 0, out: "", err: "" }, "and only once");
    },
  );
}

furtherTest(
  "Ceph: a missing tool, an invalid key and a spare whose port is in use are reported",
  async () => {
    await using site = await Monitors.up("ready-ceph", 4);
    const { lab } = site;
    const config = site.config(THREE, { options: { createCluster: false }, spares: ["n4"] });
    await site.formed(THREE);
    const check = () => site.quorate(config, "status", "--check");
    await changesNothing(lab, check);

    const leader = await site.leader(THREE);
    const peon = THREE.find((name) => name !== leader) ?? "";
    const keyring = `${site.dataOn(peon)}/keyring`;
    await reportsEach(lab, check, [
      hidden("n2", "/usr/bin/ceph-authtool", /repair, recover and restore would fail on n2: .*ceph-authtool/),
      {
        host: peon,
        cause: `cp ${keyring} /root/keyring && ceph-authtool ${keyring} -n mon. --gen-key`,
        cure: `cat /root/keyring >${keyring}`,
        reported: new RegExp(`repair and .* would fail on ${peon}: the monitors reject the key`),
      },
      listening("n4", 3300),
    ]);
  },
);
