/**
 * Upgrades Ceph monitors from 16.2 to 18.2 by packages, on real hosts while a client writes. It first tries a
 * broken version, which no monitor may get. Run it with `deno task upgrades --service ceph-mon`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { ceph, quorumOf } from "../hosts/ceph/witness.ts";
import { debianPackages, repacked, until } from "../hosts/mod.ts";
import { sh } from "../hosts/process.ts";
import { provideSystem } from "../hosts/release.ts";
import { Monitors } from "./ceph_kit.ts";

const NEXT = "18.2.7";
const BAD = "18.2.99";
const OWN = "usr/lib/ceph-next";
const LIBRARIES = "usr/lib/x86_64-linux-gnu";

/**
 * Shell text that puts Debian 13's monitor binaries and their libraries into Debian 12's packages. The
 * dynamic loader is copied under each binary's name, so that the process has the right name.
 */
const later = (system: string): string =>
  `sed -i 's/ (<< 16[^)]*)//g' DEBIAN/control
  libraries=${system}/${LIBRARIES}
  loader=$libraries/ld-linux-x86-64.so.2
  for program in ceph-mon monmaptool ceph-kvstore-tool; do
    [ -e usr/bin/$program ] || continue
    mkdir -p ${OWN}/bin ${OWN}/run
    cp ${system}/usr/bin/$program ${OWN}/bin/
    cp -L $loader ${OWN}/run/$program
    printf '#!/bin/sh\\nexec /${OWN}/run/%s --library-path /${OWN}/lib /${OWN}/bin/%s "$@"\\n' $program $program >usr/bin/$program
  done
  if [ -d ${LIBRARIES}/ceph/erasure-code ]; then
    rm -r ${LIBRARIES}/ceph/erasure-code; cp -a $libraries/ceph/erasure-code ${LIBRARIES}/ceph/
    mkdir -p ${OWN}/lib
    for program in ceph-mon monmaptool ceph-kvstore-tool; do
      $loader --library-path $libraries:$libraries/ceph --list ${system}/usr/bin/$program
    done | sed -nE 's/.* => (\\/[^ ]+) .*/\\1/p' | sort -u | xargs cp -L -t ${OWN}/lib
  fi`;

/** Builds the hosts' current Ceph packages, and copies of them as a later release. */
async function packages(dir: string): Promise<Readonly<Record<string, string>>> {
  const system = await provideSystem("trixie", true);
  const names = await sh("dpkg-query -W -f '${source:Package} ${Package}\\n' | sed -n 's/^ceph //p'");
  const from = `${dir}/debian`;
  return {
    "16.2.15": await debianPackages(from, ...names.trim().split("\n")),
    [NEXT]: await repacked(from, `${dir}/next`, NEXT, later(system)),
  };
}

/** The broken version only prints its version number, and otherwise fails. */
const bad = [
  `printf '#!/bin/sh\\n[ "$1" = --version ] && echo ceph version ${BAD} || { echo no >&2; exit 1; }\\n' >/usr/bin/next`,
  "chmod 755 /usr/bin/next",
  "mv /usr/bin/next /usr/bin/ceph-mon",
].join(" && ");

/** Follows the instructions of docs/ceph-mon.md for a monitor that does not start with its new release. */
async function givenBack(site: Monitors, hosts: readonly string[], config: string): Promise<void> {
  const { lab } = site;
  const installed = await lab.each(hosts, "ceph-mon --version");
  const host = hosts.find((_, i) => installed[i]?.includes(NEXT)) ?? assert.fail("no monitor was upgraded");
  await sh("tar -cf $1/debian.tar -C $1 debian", [lab.dir]);
  const script = `systemctl stop ceph-mon@${host}; cd /srv && tar -x && dpkg -i debian/*.deb && rm -r debian`;
  await lab.must(host, script, { stdin: await Deno.readFile(`${lab.dir}/debian.tar`), timeoutMs: 300_000 });
  await until("the store is reported as too new, and not as damaged", async () => {
    const { code, err } = await site.quorate(config, "apply");
    console.log(`with the former release on ${host}, apply exited with ${code}:\n${err}`);
    assert.doesNotMatch(err, /damaged|rebuild n\d —/);
    return /written by a newer Ceph/.test(err.replaceAll(/\s+/g, " "));
  }, 120_000);
  const { code, err } = await site.quorate(config, "rebuild", "storage", host);
  assert.ok(code === 0 || code === 5, err);
}

export async function cephUpgrades(): Promise<void> {
  await using site = await Monitors.up("cephup", 3);
  const { lab } = site;
  const hosts = lab.hosts.map((h) => h.name);
  const archives = await packages(lab.dir);
  const config = (version?: string, installCommands = {}, policy = {}) =>
    site.config(hosts, {
      version,
      options: { archives, installCommands },
      policy: { deadline: "20m", ...policy },
    });
  /** Applies until nothing differs, as a timer does. */
  const applied = (wanted: string) =>
    until("an apply that finds or makes everything as desired", async () => {
      const { code, err } = await site.quorate(wanted, "apply", "-v");
      assert.notEqual(code, 1, err);
      return code === 0;
    }, 1_200_000);
  const versions = async () => {
    const { stdout } = await ceph(lab, "n1", "mon versions");
    return [...stdout.matchAll(/ceph version (\S+) .*: (\d)/g)].map(([, version, count]) =>
      `${count} ${version}`
    );
  };
  const starts = () =>
    Promise.all(
      hosts.map((host) =>
        lab.must(host, `systemctl show -p ExecMainStartTimestampMonotonic ${site.unitOn(host)}`)
      ),
    );

  await applied(config());
  assert.deepEqual(await versions(), ["3 16.2.15"]);
  await using writes = await site.driver.writer(50);
  const killed = Date.now();
  const leader = (await quorumOf(lab, "n1"))?.leader ?? assert.fail("there is no leader");
  await lab.must(leader, `systemctl kill -s KILL ${site.unitOn(leader)}`);
  await writes.goesOn("after the death of a leader");
  await site.mustBe(...hosts);
  const election = writes.stallSince(killed);

  const before = await starts();
  const { err } = await site.apply(config(BAD, { [BAD]: bad }), 1);
  assert.match(err, /Ceph 18\.2\.99 cannot serve the monitor's store, and the monitor goes on as it is: no/);
  const again = await site.apply(config(BAD, { [BAD]: bad }), 3);
  assert.match(again.err, /Ceph 18\.2\.99 did not work on n\d/);
  assert.deepEqual(await starts(), before, "no monitor was restarted");
  for (const host of hosts) assert.match(await lab.must(host, "ceph-mon --version"), /16\.2\.15/);
  console.log("a version that cannot serve was given up before any monitor got it");

  const paused = config("18.2", {}, { upgrade: { pause: "before-last" } });
  await site.killApplyAt(paused, /"event":"stepDone"[^\n]*"install:n\d/, 600_000);
  await until("all but one are upgraded", async () => {
    const { code, err } = await site.quorate(paused, "apply", "-v");
    assert.notEqual(code, 1, err);
    return /is the last member that runs 16\.2\.15/.test(err);
  }, 1_200_000);
  assert.deepEqual((await versions()).toSorted(), ["1 16.2.15", `2 ${NEXT}`]);
  await givenBack(site, hosts, config());
  await applied(config());
  assert.deepEqual((await versions()).toSorted(), [`1 ${NEXT}`, "2 16.2.15"]);
  console.log("a monitor got the former release again before the last one was upgraded");

  const since = Date.now();
  await applied(config("18.2"));
  await writes.goesOn("after the upgrade");
  assert.deepEqual(await versions(), [`3 ${NEXT}`]);
  await site.mustBe(...hosts);
  console.log(
    `3 monitors run ${NEXT} after ${Math.round((Date.now() - since) / 1000)} s, longest stall ${
      writes.stallSince(since)
    } ms; the death of a leader took ${election} ms`,
  );
  for (const host of hosts) {
    assert.doesNotMatch(
      await lab.must(host, "ls -R /var/lib/quorate /var/lib/ceph/mon"),
      /former|trial|\.deb/,
    );
  }
  const older = await site.apply(config("16.2"), 3);
  assert.match(older.err, /runs Ceph 18\.2\.7, but the config asks for the older version 16\.2/);
  await writes.judged(hosts);
}
