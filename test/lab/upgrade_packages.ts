/**
 * Installs etcd from packages whose scripts would restart it. Even so, only Quorate may restart a member. If
 * a version does not start, the former package is installed again. A node without etcd gets it when it joins.
 *
 * @module
 */
import assert from "node:assert/strict";
import { cached, debianPackages, laterEtcd, repacked } from "../hosts/mod.ts";
import { fresh, type Upgrades } from "./upgrade_kit.ts";

const NEXT = "3.5.30";
const BAD = "3.5.98";

/** Shell text that replaces the programs in a package by those of a folder. */
const programs = (folder: string): string =>
  `for program in etcd etcdctl; do if [ -e usr/bin/$program ]; then cp ${folder}/$program usr/bin/; fi; done`;

/** Upgrades from Debian 12's packages to copies of them with a later etcd. */
export async function packages(up: Upgrades): Promise<void> {
  const { site, hosts } = up;
  const { dir } = site.lab;
  const from = `${dir}/debian`;
  await laterEtcd("3.5")?.provide();
  const debian = await debianPackages(from, "etcd-server", "etcd-client");
  const next = await repacked(from, `${dir}/next`, NEXT, programs(cached("etcd-3.5")));
  const archives = { "3.4.23": debian, [NEXT]: next };
  const config = (members: readonly string[], version?: string, options = {}) =>
    site.config(members, {
      version,
      options: { archives, ...options },
      policy: { joinTimeout: "30s" },
    });
  const known = (host: string) =>
    site.lab.must(host, "dpkg-query -W -f '${Status} ${Version}\\n' etcd-server");
  const started = (host: string) =>
    site.lab.must(host, "journalctl -q -u etcd -o cat --no-pager | grep -c '^Started '");

  await fresh(up, "3.4");
  await up.reaches(await config(hosts));
  const before = await Promise.all(hosts.map(started));
  await using writer = await site.driver.writer(50);
  await up.reaches(await config(hosts, NEXT));
  await up.mustRun(NEXT);
  await site.mustBeSteady(await config(hosts, NEXT));
  const after = await Promise.all(hosts.map(started));
  assert.deepEqual(after.map(Number), before.map((n) => Number(n) + 1), "each member was restarted once");
  for (const host of hosts) assert.equal((await known(host)).trim(), `install ok installed ${NEXT}-1`);
  console.log(`${hosts.length} members run ${NEXT} by packages, each restarted once`);

  await Deno.mkdir(`${dir}/broken`);
  const script = `#!/bin/sh\n[ "$1" != --version ] || { echo "etcd Version: ${BAD}"; exit; }\nexit 1\n`;
  for (const program of ["etcd", "etcdctl"]) {
    await Deno.writeTextFile(`${dir}/broken/${program}`, script, { mode: 0o755 });
  }
  await repacked(from, `${dir}/bad`, BAD, programs(`${dir}/broken`));
  for (const host of hosts) {
    await site.lab.must(host, "mkdir -p /srv/bad");
    for (const name of ["etcd-server", "etcd-client"]) {
      const stdin = await Deno.readFile(`${dir}/bad/${name}_${BAD}-1.deb`);
      const { code } = await site.lab.on(host, `cat >/srv/bad/${name}.deb`, { stdin });
      assert.equal(code, 0);
    }
  }
  const own = { installCommands: { [BAD]: "dpkg -i /srv/bad/*.deb && { systemctl restart etcd || true; }" } };
  const { err } = await site.apply(await config(hosts, BAD, own), 1);
  assert.match(err, /etcd_put_back/);
  await up.mustRun(NEXT);
  for (const host of hosts) assert.equal((await known(host)).trim(), `install ok installed ${NEXT}-1`);
  await writer.judged(["n1"]);
  console.log(`one member could not start ${BAD}, and has the package of ${NEXT} again`);

  await site.lab.add("n4");
  await site.lab.must(
    "n4",
    "apt-get -y purge etcd-server etcd-client && ! command -v etcd && rm -rf /var/lib/etcd",
  );
  const four = [...hosts, "n4"];
  await up.reaches(await config(four, NEXT));
  await site.mustBeSteady(await config(four, NEXT), ...four);
  assert.equal((await known("n4")).trim(), `install ok installed ${NEXT}-1`);
  console.log("a node without etcd got it, and joined");
}
