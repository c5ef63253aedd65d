/**
 * The commands that read ZooKeeper's transaction logs, in an ensemble of three that has lost the data of two servers. The last server
 * has taken no snapshot since its start, so all its transactions are read.
 *
 * @module
 */
import { SMALL_JVM, zkWord } from "../../../test/hosts/mod.ts";
import { THREE } from "../../../test/lab/managed.ts";
import { DATA, Ensemble } from "../../../test/lab/zookeeper_kit.ts";
import { deno } from "../manager.ts";
import { Series } from "./series.ts";

const JVM = `-Xmx1g -Dzookeeper.snapCount=10000000 ${SMALL_JVM}`;
const LOST = ["n2", "n3"];
/** The exit code of `audit` if clients are affected. */
const OUTAGE = 4;
const FILL_MS = 600_000;

/** The values are random, so they do not compress. */
type Writes = readonly { readonly count: number; readonly bytes: number }[];

const FEW: Writes = [{ count: 10, bytes: 100 }];
/** By default, ZooKeeper takes a snapshot after 100,000 transactions at the latest. */
const MANY: Writes = [{ count: 100_000, bytes: 150 }, { count: 800, bytes: 250_000 }];

export async function transactionLogs(rounds: number): Promise<readonly Series[]> {
  const all: Series[] = [];
  for (const writes of [FEW, MANY]) {
    await using site = await Ensemble.up("bench-logs", 3, "dynamic", "3.8", { jvm: JVM });
    const series = await outageAfter(site, writes, rounds);
    await series.measure("audit", { code: OUTAGE });
    await series.measure(`recover ${site.service} --dry-run`, { title: "recover --dry-run" });
    all.push(series);
  }
  return all;
}

async function outageAfter(site: Ensemble, writes: Writes, rounds: number): Promise<Series> {
  const { lab, state } = site;
  const config = await site.formed(THREE, { policy: { deadAfter: "0s" } });
  const leader = site.address(await site.leader(THREE));
  for (const { count, bytes } of writes) {
    const writer = deno("commands/log_writer.ts", leader, `${count}`, `${bytes}`);
    const { code, stderr } = await lab.exec(writer, { timeoutMs: FILL_MS });
    if (code !== 0) throw new Error(`Cannot fill the log: ${stderr}`);
  }
  await site.apply(config);
  const zxid = /^Zxid: (\w+)/m.exec(await zkWord(lab, "n1", "srvr"))?.[1];
  await lab.each(LOST, `systemctl stop ${site.unit}; rm -rf ${DATA}`);
  const megabytes = parseInt(await lab.must("n1", `du -s -B 1000000 ${DATA}`));
  const title = `${BigInt.asUintN(32, BigInt(zxid ?? 0)).toLocaleString("en")} transactions, ${megabytes} MB`;
  return new Series({ title, config, state, lab }, rounds);
}
