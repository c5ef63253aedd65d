/**
 * `quorate backup` to S3 and `quorate restore` from that copy, each against a script in the same run. The values in the database
 * are random, so compression saves Quorate nothing.
 *
 * @module
 */
import { generateIdentity, identityToRecipient } from "age-encryption";
import { placeOf } from "../../test/hosts/place.ts";
import { DATA } from "../../test/lab/kit.ts";
import { provide } from "../../test/hosts/setup.ts";
import { provideWeed } from "../../test/lab/outside_programs.ts";
import { S3_CURL, s3Server } from "../../test/lab/backup_defrag_kit.ts";
import { type Cost, cost, cpuOf } from "./client.ts";
import { Cluster } from "./cluster.ts";
import { quorate } from "./manager.ts";
import { restoreScript, sshFlags } from "./restore_script.ts";
import type { Row } from "./rows.ts";

type Bucket = Awaited<ReturnType<typeof s3Server>>;

interface Run extends Cost {
  /** The CPU time of the manager, the members and the S3 server, which share this machine's cores. */
  readonly labCpuMs: number;
}

/** The times from the start until a client has read from the first member, and from all. */
interface Restore extends Run {
  readonly firstMs: number;
  readonly allMs: number;
}

/** What each round of both sides has cost. */
interface Compared<T> {
  readonly ours: readonly T[];
  readonly theirs: readonly T[];
}

export async function backup(rounds = 1, megabytes = 2000): Promise<readonly Row[]> {
  await provide({ age: "the script encrypts", zstd: "the script compresses", curl: "the script uploads" });
  await provideWeed();
  await using cluster = await Cluster.up("bench-backup");
  const bucket = await s3Server(cluster.site.lab, `${cluster.dir}/s3`);
  await cluster.fill(megabytes);
  // The S3 server creates its volumes at the first write. Do that now, so that no measurement includes it.
  await cluster.site.lab.mustExec([
    "sh",
    "-ec",
    `${S3_CURL} -X PUT -d first ${bucket.endpoint}/copies/first`,
  ]);
  const recipient = await identityToRecipient(await generateIdentity());
  const encrypted = await backups(cluster, bucket, rounds, recipient);
  // The restore uses the newest copy.
  const plain = await backups(cluster, bucket, rounds);
  const restored = await restores(cluster, bucket, rounds);
  const restore = `restore of ${megabytes} MB from S3`;
  return [
    ...rowsOf(`backup of ${megabytes} MB to S3`, plain, 0.9),
    ...rowsOf(`encrypted backup of ${megabytes} MB to S3`, encrypted, 0.9),
    { what: `${restore}: the first member serves`, ...both(restored, "firstMs") },
    { what: `${restore}: all members serve`, ...both(restored, "allMs"), budget: { times: 1.1 } },
    // Quorate exits later, because it ends with a snapshot of the new cluster.
    ...rowsOf(restore, restored, 1.2),
  ];
}

function both<K extends string>({ ours, theirs }: Compared<Readonly<Record<NoInfer<K>, number>>>, key: K) {
  const peer = { name: "script", values: theirs.map((one) => one[key]) };
  return { unit: "ms", ours: ours.map((one) => one[key]), peer } as const;
}

function rowsOf(what: string, runs: Compared<Run>, times: number): readonly Row[] {
  return [
    { what, ...both(runs, "ms"), budget: { times } },
    { what: `${what}: manager's CPU`, ...both(runs, "cpuMs") },
    { what: `${what}: all CPU`, ...both(runs, "labCpuMs") },
    {
      what: `${what}: peak memory`,
      unit: "MB",
      ours: runs.ours.map(({ peakMb }) => peakMb),
      budget: { most: 250 },
    },
  ];
}

/** Measures a command. The disk is synced first, so that the command does not wait for the writes of the previous one. */
async function timed({ site: { lab }, dir }: Cluster, argv: readonly string[]): Promise<Run> {
  await lab.mustExec(["sync", "-f", dir], { timeoutMs: 600_000 });
  const { cgroup } = placeOf(lab.name);
  const before = cpuOf(cgroup);
  const ran = await cost(lab, argv);
  return { ...ran, labCpuMs: cpuOf(cgroup) - before };
}

const byScript = (cluster: Cluster, script: string): Promise<Run> =>
  timed(cluster, ["bash", "-euo", "pipefail", "-c", script]);

async function byQuorate(
  cluster: Cluster,
  command: string,
  config: string,
  ...args: string[]
): Promise<Run> {
  const argv = quorate(command, "metadata", "-c", config, "--state", cluster.site.state, "-v", ...args);
  const ran = await timed(cluster, argv);
  console.log(ran.stderr.split("\n").filter((line) => line.includes("done in")).join("\n"));
  return ran;
}

/** Without a recipient, the script only moves the file: it neither compresses it, nor checks a hash, nor syncs it. */
async function backups(
  cluster: Cluster,
  bucket: Bucket,
  rounds: number,
  recipient?: string,
): Promise<Compared<Run>> {
  const { site, dir } = cluster;
  const ssh = sshFlags(cluster);
  // Verification is off, because the script does not test its snapshot either.
  const config = await cluster.config({}, {
    copyTo: [bucket],
    verify: false,
    encryptTo: recipient === undefined ? "none" : [recipient],
  });
  const leader = await site.leader(cluster.members);
  const host = cluster.members.find((name) => name !== leader) ?? "";
  const file = `${dir}/snapshot.db`;
  const copy = recipient === undefined ? file : `${file}.zst.age`;
  const script = `ssh ${ssh} ${host} etcdctl --endpoints=${site.url(host)} snapshot save /root/snapshot.db
    scp ${ssh} ${host}:/root/snapshot.db ${file}
    ${recipient === undefined ? "" : `zstd -1 <${file} | age -r ${recipient} >${copy}`}
    ${S3_CURL} -T ${copy} ${bucket.endpoint}/copies/by-script`;
  const ours: Run[] = [];
  const theirs: Run[] = [];
  for (let round = 0; round < rounds; round++) {
    theirs.push(await byScript(cluster, script));
    await site.lab.must(host, "rm /root/snapshot.db");
    for (const path of new Set([file, copy])) await Deno.remove(path);
    ours.push(await byQuorate(cluster, "backup", config));
    await Deno.remove(`${dir}/snapshots`, { recursive: true });
  }
  return { ours, theirs };
}

/**
 * Measures a restore from empty members and an empty state directory until all three serve. The script restores all members
 * at the same time.
 */
async function restores(cluster: Cluster, bucket: Bucket, rounds: number): Promise<Compared<Restore>> {
  const { site, dir, members } = cluster;
  const file = `${dir}/snapshot.db`;
  // `deadAfter` is short, because Quorate deliberately waits that long, while the script leaves that wait to its operator.
  const config = await cluster.config({ deadAfter: "0s" }, { copyTo: [bucket], encryptTo: "none" });
  const afterLoss = async (restore: () => Promise<Run>): Promise<Restore> => {
    await site.lab.each(members, `systemctl disable --now etcd; rm -rf ${DATA} /var/lib/quorate`);
    await site.lab.mustExec(["rm", "-rf", site.state, `${dir}/snapshots`, file]);
    const [ran, served] = await Promise.all([restore(), cluster.allServe()]);
    await site.mustBe(...members);
    return {
      ...ran,
      firstMs: Math.min(...served) - ran.startedAt,
      allMs: Math.max(...served) - ran.startedAt,
    };
  };
  const ours: Restore[] = [];
  const theirs: Restore[] = [];
  for (let round = 0; round < rounds; round++) {
    const ran = await afterLoss(() => byQuorate(cluster, "restore", config, "--yes-lose-writes"));
    const [, object] = /using the copy s3:\/(\S+)/.exec(ran.stderr) ?? [];
    const script = `${S3_CURL} ${bucket.endpoint}${object} | zstd -d >${file}
      ${restoreScript(cluster, file)}`;
    ours.push(ran);
    theirs.push(await afterLoss(() => byScript(cluster, script)));
  }
  return { ours, theirs };
}
