/**
 * `quorate recover` after two of three etcd members have lost their data, against the commands of etcd's guide to disaster
 * recovery. Those restore all members from the survivor's database, so they lose the writes that are only in its log.
 *
 * @module
 */
import { DATA } from "../../test/lab/kit.ts";
import { cost } from "./client.ts";
import { Cluster } from "./cluster.ts";
import { shipped } from "./manager.ts";
import type { BenchOptions } from "./repair/bench.ts";
import { restoreScript, sshFlags } from "./restore_script.ts";
import type { Row } from "./rows.ts";
import { readSpans, timelineOfRun, traced } from "./timeline.ts";

/** The times from the start until a client has read from the first member, and from all. */
interface Recovery {
  readonly firstMs: number;
  readonly allMs: number;
}

export async function recover(
  rounds = 3,
  megabytes = 600,
  { against, hasTimelines }: BenchOptions = {},
): Promise<readonly Row[]> {
  await using cluster = await Cluster.up("bench-recover");
  const { site, dir, members } = cluster;
  const ssh = sshFlags(cluster);
  const file = `${dir}/db`;
  await cluster.fill(megabytes);
  // `deadAfter` is short, because Quorate deliberately waits that long, while the guide leaves that wait to its operator.
  const config = await cluster.config({ deadAfter: "0s" });
  const spansFile = `${dir}/spans.json`;
  const program = hasTimelines ? traced(spansFile) : await shipped();
  const older = against === undefined ? undefined : await shipped(against);
  const flags = ["-c", config, "--state", site.state];
  const script = `ssh ${ssh} n1 'systemctl stop etcd; mv ${DATA} /root/old'
    scp ${ssh} n1:/root/old/member/snap/db ${file}
    ${restoreScript(cluster, file, "--skip-hash-check")}`;
  const afterLoss = async (argv: readonly string[]): Promise<Recovery> => {
    await site.lab.each(["n2", "n3"], `systemctl stop etcd; rm -rf ${DATA} ${DATA}.quorate-*`);
    const [ran, served] = await Promise.all([cost(site.lab, argv), cluster.allServe()]);
    if (hasTimelines && argv.includes(spansFile)) console.log(timelineOfRun(ran, await readSpans(spansFile)));
    await site.mustBe(...members);
    return { firstMs: Math.min(...served) - ran.startedAt, allMs: Math.max(...served) - ran.startedAt };
  };
  const byQuorate = async (version: readonly string[]): Promise<Recovery> => {
    // Each recovery makes another cluster, which the next version adopts.
    await site.lab.each(members, `rm -rf /var/lib/quorate /root/old ${DATA}.quorate-*`);
    await site.lab.mustExec(["rm", "-rf", site.state]);
    await cost(site.lab, [...version, "apply", ...flags]);
    return await afterLoss([...version, "recover", "metadata", ...flags, "-o", "json", "--yes-lose-writes"]);
  };
  const ours: Recovery[] = [];
  const documented: Recovery[] = [];
  const previous: Recovery[] = [];
  for (let round = 0; round < rounds; round++) {
    ours.push(await byQuorate(program));
    if (older !== undefined) previous.push(await byQuorate(older));
    documented.push(await afterLoss(["bash", "-euo", "pipefail", "-c", script]));
  }
  const rowsOf = (name: string, theirs: readonly Recovery[]): readonly Row[] =>
    (["firstMs", "allMs"] as const).map((key) => ({
      what: `recovery of ${megabytes} MB: ${
        key === "firstMs" ? "the first member serves" : "all members serve"
      }`,
      unit: "ms",
      ours: ours.map((one) => one[key]),
      peer: { name, values: theirs.map((one) => one[key]) },
      ...key === "firstMs" && theirs === documented && { budget: { times: 1 } },
    }));
  return [...rowsOf("documented commands", documented), ...older ? rowsOf("other version", previous) : []];
}
