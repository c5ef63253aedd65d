/**
 * Rolling upgrades and downgrades on real hosts while a client writes. They take too long for CI.
 *
 * - `deno task upgrades` plays all parts with three members of etcd. `--hosts 5` plays them with five
 *   members, and `--tls` with TLS.
 * - `--only way,back` plays some parts; {@linkcode parts} describes each. `killed` takes longest: `--each 4`
 *   kills at every fourth step, and `--seed 2` at other moments of a step.
 * - `--service zookeeper` and `--service static` upgrade ZooKeeper from 3.8 to 3.10, and `--service ceph-mon`
 *   upgrades monitors from 16.2 to 18.2.
 *
 * @module
 */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import type { EtcdVersion } from "../hosts/mod.ts";
import { cephUpgrades } from "./ceph_upgrades.ts";
import { Site } from "./kit.ts";
import { bad, hangs, killed, marked, resumed } from "./upgrade_failures.ts";
import { fresh, Upgrades, WAY } from "./upgrade_kit.ts";
import { packages } from "./upgrade_packages.ts";
import { zookeeperUpgrades } from "./zookeeper_upgrades.ts";

/** The longest time without an acknowledged write when a leader is killed. */
async function electionMs({ site, hosts }: Upgrades): Promise<number> {
  await using writes = await site.driver.writer(20);
  await writes.goesOn("at first");
  await site.lab.must(await site.leader(hosts), "systemctl kill -s KILL etcd");
  await writes.goesOn("after an election");
  await writes[Symbol.asyncDispose]();
  return writes.stallSince(0);
}

/** Upgrades from 3.4 to 3.7, with one `apply` for each minor version. */
async function way(up: Upgrades): Promise<void> {
  const { site, hosts } = up;
  await up.reaches(await up.config());
  const election = await electionMs(up);
  for (const host of hosts) await site.serving(host);
  await up.reaches(await up.config());
  const damaged = await up.config("3.7", { "3.7.4": `${"0".repeat(64)}  ${site.lab.dir}/known_hosts` });
  assert.match((await site.apply(damaged, 1)).err, /known_hosts: FAILED/);
  assert.ok((await up.versions()).every((version) => version.startsWith("3.4.")), "no member was touched");
  await using writer = await site.driver.writer(20);
  for (const version of WAY) {
    const config = await up.config(version);
    const began = performance.now();
    await up.reaches(config);
    await up.mustRun(version);
    await site.mustBeSteady(config);
    console.log(`${hosts.length} members run ${version} after ${Math.round(performance.now() - began)} ms`);
  }
  console.log(`one election stalled writes for ${election} ms; and the upgrades:`);
  console.log(await writer.judged(hosts));
  const left = await site.lab.must("n1", "ls /usr/bin /var/lib/quorate/*");
  assert.doesNotMatch(left, /quorate-former|quorate-etcd|tar\.gz/, "nothing of the upgrade is left");
  await site.refuses(
    await up.config("3.6"),
    "S22",
    /runs etcd 3\.7\.4, but the config asks for the older version 3\.6/,
  );
}

/** Downgrades from 3.7 to 3.6. */
async function back(up: Upgrades): Promise<void> {
  const { site, hosts } = up;
  const policy = { upgrade: { downgrade: true } };
  await fresh(up, "3.7");
  await up.reaches(await up.config(undefined, {}, policy));
  const election = await electionMs(up);
  for (const host of hosts) await site.serving(host);
  await up.reaches(await up.config(undefined, {}, policy));
  await using writer = await site.driver.writer(20);
  await writer.goesOn("at first");
  const began = performance.now();
  await up.reaches(await up.config("3.6", {}, policy));
  await up.mustRun("3.6.17");
  await writer.goesOn("after the downgrade");
  console.log(`${hosts.length} members run 3.6.17 again after ${Math.round(performance.now() - began)} ms`);
  console.log(`one election stalled writes for ${election} ms; and the downgrade:`);
  console.log(await writer.judged(hosts));
}

/**
 * Upgrades clusters whose members joined as learners. 3.5.12 does not store promotions where 3.6 reads them
 * (etcd-io/etcd#19557).
 */
async function grown(up: Upgrades): Promise<void> {
  for (const version of ["3.5.12", "3.4"] as const) await grownOn(up, version);
}

async function grownOn(up: Upgrades, version: EtcdVersion): Promise<void> {
  const { site, hosts } = up;
  await fresh(up, version);
  const of = (members: readonly string[], wanted?: string) => up.configFor(members, wanted);
  await up.reaches(await of(hosts.slice(0, 1)));
  for (let count = 2; count <= hosts.length; count++) await up.reaches(await of(hosts.slice(0, count)));
  // One member leaves, and comes back with another id.
  await up.reaches(await of(hosts.slice(0, -1)));
  await up.reaches(await of(hosts));
  const before = (await site.members("n1")).map((m) => m.id).sort();
  await using writer = await site.driver.writer(50);
  await up.reaches(await of(hosts, "3.6"));
  await up.mustRun("3.6.17");
  assert.deepEqual((await site.members("n1")).map((m) => m.id).sort(), before, "the same members");
  console.log(await writer.judged(hosts));
  console.log(`${hosts.length} members that had joined as learners on ${version} are voters on 3.6.17`);
}

/** The parts of the test by name, in the order in which they are played. */
const parts: Readonly<Record<string, (up: Upgrades, seed: number, each: number) => Promise<void>>> = {
  way,
  back,
  grown,
  bad,
  hangs,
  marked,
  packages,
  resumed,
  killed,
};

if (import.meta.main) {
  const { values } = parseArgs({
    args: Deno.args,
    options: {
      hosts: { type: "string", default: "3" },
      only: { type: "string", default: Object.keys(parts).join() },
      seed: { type: "string", default: "1" },
      each: { type: "string", default: "1" },
      name: { type: "string", default: "upgrades" },
      service: { type: "string", default: "etcd" },
      tls: { type: "boolean", default: false },
    },
  });
  const chosen = values.only.split(",");
  const services = ["etcd", "zookeeper", "static", "ceph-mon"];
  if (!services.includes(values.service) || !chosen.every((part) => Object.hasOwn(parts, part))) {
    console.error(
      `--only takes some of ${Object.keys(parts).join()}; --service takes one of ${services.join()}`,
    );
    Deno.exit(64);
  }
  if (values.service === "ceph-mon") {
    await cephUpgrades();
    Deno.exit();
  }
  if (values.service !== "etcd") {
    await zookeeperUpgrades(values.service === "static" ? "static" : "dynamic");
    Deno.exit();
  }
  await using site = await Site.up(values.name, { hosts: Number(values.hosts), tls: values.tls });
  const up = new Upgrades(site);
  try {
    for (const name of chosen) await parts[name]?.(up, Number(values.seed), Number(values.each));
  } catch (error) {
    await up.tellAll();
    throw error;
  }
}
