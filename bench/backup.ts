/**
 * `quorate backup` of 2 GB to S3, against `etcdctl snapshot save`, `scp` and `curl` in a row.
 *
 * @module
 */
import { S3_CURL, s3Server } from "../test/lab/maintenance_kit.ts";
import { cost } from "./client.ts";
import { Cluster } from "./cluster.ts";
import { quorate } from "./manager.ts";
import type { Row } from "./rows.ts";

export async function backup(rounds = 1): Promise<readonly Row[]> {
  await using cluster = await Cluster.up("bench-backup");
  await cluster.fill(2000);
  return await backupOf(cluster, rounds);
}

export async function backupOf(cluster: Cluster, rounds: number): Promise<readonly Row[]> {
  const { site, dir, megabytes } = cluster, { lab } = site;
  const bucket = await s3Server(lab, `${dir}/s3`);
  // The script does not restore its snapshot for a test either.
  const config = await cluster.config({}, { copyTo: [bucket], verify: false });
  const leader = await site.leader(cluster.members),
    host = cluster.members.find((name) => name !== leader) ?? "";
  const ssh = `-F none -i ${lab.dir}/id_ed25519 -o UserKnownHostsFile=${lab.dir}/known_hosts`;
  const script = `ssh ${ssh} ${host} etcdctl --endpoints=${site.url(host)} snapshot save /root/snapshot.db
    scp ${ssh} ${host}:/root/snapshot.db ${dir}/snapshot.db
    ${S3_CURL} -T ${dir}/snapshot.db ${bucket.endpoint}/copies/by-script`;
  const ours = [], theirs = [];
  for (let round = 0; round < rounds; round++) {
    theirs.push(await cost(lab, ["sh", "-ec", script]));
    await Promise.all([lab.must(host, "rm /root/snapshot.db"), Deno.remove(`${dir}/snapshot.db`)]);
    const ran = await cost(lab, quorate("backup", "metadata", "-c", config, "--state", site.state, "-v"));
    console.log(ran.stderr.split("\n").filter((line) => line.includes("done in")).join("\n"));
    ours.push(ran);
  }
  const what = `backup of ${megabytes} MB to S3`,
    peer = { name: "script", values: theirs.map(({ ms }) => ms) };
  return [
    { what, unit: "ms", ours: ours.map(({ ms }) => ms), peer, budget: { times: 1.3 } },
    {
      what: `${what}: peak memory`,
      unit: "MB",
      ours: ours.map(({ peakMb }) => peakMb),
      budget: { most: 250 },
    },
  ];
}
