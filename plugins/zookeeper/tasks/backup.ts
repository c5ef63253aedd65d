/**
 * The commands of a backup of ZooKeeper, and the warning about logs that are never purged.
 *
 * @module
 */
import { type BackupCommands, followProcedure, fullBackupTitles, type NodeReading, sh } from "quorate";
import { purgesLogs } from "../settings/numbers.ts";
import type { ZooKeeperOptions } from "../options.ts";

export const zookeeperBackup: BackupCommands<{ readonly zookeeper: ZooKeeperOptions }> = {
  titles: fullBackupTitles,
  data: ({ options }) => `${options.zookeeper.dataDir}/version-2`,
  take({ service, options: { zookeeper: options }, dir, file }) {
    const clientArguments = [service, options.clientPort, options.java, options.classPath];
    return sh`zk_near ${clientArguments} && zk_noted_backup ${options.dataDir} ${dir} ${file}`;
  },
  verify: ({ options: { zookeeper: options }, dir, file }) =>
    sh`zk_verify ${dir} ${file} ${options.java} ${options.classPath} ${options.jvm} ${options.config} ${options.dataDir}`,
  readBack(facts, revision) {
    // `verify` expects the server's last transaction id in the two files that `take` would have written.
    const zxid = `0x${BigInt(revision).toString(16)}`;
    const beforeFile = `${facts.dir}/before`;
    const afterFile = `${facts.dir}/after`;
    return sh`echo ${zxid} | tee ${beforeFile} >${afterFile} && ${zookeeperBackup.verify(facts)}`;
  },
};

/** By default ZooKeeper deletes no snapshot and no transaction log. */
export function withPurgeNotice(reading: NodeReading): NodeReading {
  const { view, settings = {}, notices } = reading;
  const isKnown = view?.local === "yes" && settings.dataDir !== undefined;
  if (!isKnown || purgesLogs(settings)) return reading;
  const text =
    'ZooKeeper never purges its logs, so they will fill the disk: set autopurge.purgeInterval: "1" under options.settings. ' +
    `If a disk is already full, first ${followProcedure("purge-logs", "there")}`;
  return { ...reading, notices: [...notices, { code: "disk", certainty: "proven", text }] };
}
