/**
 * `deno task lab` starts and stops test hosts for manual use.
 *
 * @module
 */
import { claim, cleanUp, labNames } from "./cleanup.ts";
import { Host } from "./host.ts";
import { etcdVersion, labUp } from "./mod.ts";
import { exists, MGMT, type Place, placeOf } from "./place.ts";
import { attached } from "./process.ts";
import { isProfile } from "./profiles.ts";
import { isRelease } from "./release.ts";
import { isKafkaVersion } from "./versions.ts";

const USAGE =
  `deno task lab up [hosts] [--etcd VERSION] [--bare] [--zookeeper] [--ceph] [--kafka [VERSION]] [--base RELEASE]
                 [--profile NAME]                    start hosts that stay (3 unless told)
deno task lab list                                   labs and their hosts
deno task lab shell <host>                           a root shell on a host
deno task lab run <program> [argument …]             a program on the management side, where n1, n2, … have names
deno task lab etcd <host> <version>                  another etcd on a host; start it again to run it
deno task lab down                                   end the hosts; nothing stays
An etcd's version is 3.4 (unless told), 3.5, 3.6 or 3.7, or exactly one from 3.5.0 on, as 3.5.12.
With --base trixie or forky the hosts are of Debian 13 or 14, with its etcd.
With --profile ubuntu or rhel they have the shell and tools of Ubuntu 26.04 or a hardened RHEL 8; log in as ops.
With --ceph they have Debian's Ceph monitor: 16.2, trixie's 18.2, or forky's 20.2.
With --kafka they have Kafka 4.4, or 3.9, in /opt/kafka, and its commands on the PATH.
Every command takes --name <lab>, run before its program ("lab" unless told).`;

async function main(args: string[]): Promise<number> {
  const at = args.indexOf("--name");
  const own = at >= 0 && (at < 2 || args[0] !== "run");
  const [, name = "lab"] = own ? args.splice(at, 2) : [];
  const place = placeOf(name);
  const [verb, ...rest] = args;
  if (verb === "up") return await up(place, rest);
  if (verb === "list") return list();
  if (verb === "down") return down(place);
  const [first] = rest;
  if (verb === "shell" && first) {
    return await attached([...await new Host(place, first, "", {}).enter(), "bash", "-l"]);
  }
  const version = etcdVersion(rest[1] ?? "");
  if (verb === "etcd" && first && version) {
    await new Host(place, first, "", {}).installEtcd(version);
    return 0;
  }
  if (verb === "run" && first) return await attached(["ip", "netns", "exec", place.netns(MGMT), ...rest]);
  console.error(USAGE);
  return verb === undefined || verb === "help" || verb === "--help" ? 0 : 64;
}

async function up(place: Place, args: string[]): Promise<number> {
  const etcd = etcdVersion(
    (args.includes("--etcd") ? args.splice(args.indexOf("--etcd"), 2)[1] : "3.4") ?? "",
  );
  const bareBinary = args.includes("--bare") && args.splice(args.indexOf("--bare"), 1).length > 0;
  const ceph = args.includes("--ceph") && args.splice(args.indexOf("--ceph"), 1).length > 0;
  const java = args.includes("--zookeeper") && args.splice(args.indexOf("--zookeeper"), 1).length > 0;
  const base = args.includes("--base") ? args.splice(args.indexOf("--base"), 2)[1] ?? "" : undefined;
  const profile = args.includes("--profile") ? args.splice(args.indexOf("--profile"), 2)[1] ?? "" : undefined;
  const at = args.indexOf("--kafka");
  // The argument after the flag is a Kafka version only if it has a dot. Otherwise it is the number of hosts.
  const kafka = at < 0 ? undefined : args.splice(at, args[at + 1]?.includes(".") ? 2 : 1)[1] ?? "4.4";
  const hosts = Number(args.shift() ?? 3);
  if (
    (base !== undefined && !isRelease(base)) || (kafka !== undefined && !isKafkaVersion(kafka)) ||
    (profile !== undefined && !isProfile(profile)) || etcd === undefined || !(hosts >= 1) || args.length > 0
  ) {
    console.error(USAGE);
    return 64;
  }
  const zookeeper = java ? { zookeeper: "3.8" } as const : {};
  const lab = await labUp({
    name: place.name,
    hosts,
    etcd,
    bareBinary,
    ceph,
    ...zookeeper,
    ...base && { base },
    ...kafka && { kafka },
    ...profile && { profile },
    keep: true,
  });
  for (const { name, address } of lab.hosts) console.log(`${name}\t${address}`);
  console.error(`key and known_hosts: ${lab.dir}`);
  return 0;
}

function list(): number {
  for (const place of labNames().map(placeOf)) {
    const hosts = exists(`${place.root}/hosts`) ? [...Deno.readDirSync(`${place.root}/hosts`)] : [];
    console.log(`${place.name}\t${hosts.map((host) => host.name).sort().join(" ")}`);
  }
  return 0;
}

function down(place: Place): number {
  const held = claim(place, "cleaner");
  if (!held) throw new Error(`Lab "${place.name}" belongs to a running process: end that one`);
  try {
    cleanUp(place);
  } finally {
    held.release();
  }
  return 0;
}

if (import.meta.main) {
  try {
    Deno.exit(await main([...Deno.args]));
  } catch (error) {
    console.error(`lab: ${error instanceof Error ? error.message : error}`);
    Deno.exit(1);
  }
}
