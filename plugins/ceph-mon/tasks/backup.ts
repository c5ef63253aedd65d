/**
 * The commands of a backup of Ceph's monitors, and the warning about a store that has grown too large.
 *
 * @module
 */
import { type Asks, type BackupCommands, fullBackupTitles, type Notice, outputOf, sh } from "quorate";
import { type CephMonOptions, monitorOn, placeOf } from "../options.ts";

export const monitorBackup: BackupCommands<{ readonly ceph: CephMonOptions }> = {
  titles: fullBackupTitles,
  data: ({ options, node }) => placeOf(monitorOn(node, options.ceph)).dataDir,
  take: ({ options, node, dir, file }) =>
    sh`ceph_backup ${monitorOn(node, options.ceph)} ${file} ${`${dir}/contents`}`,
  verify: ({ options, node, dir, file }) => sh`ceph_verify ${monitorOn(node, options.ceph)} ${dir} ${file}`,
  // `verify` needs no expected version, because the archive records the version that its store must have.
  readBack: (facts) => monitorBackup.verify(facts),
};

/** The default of Ceph's `mon_data_size_warn`. */
const LIMIT_GIB = 15;

export function storeNotices({ size }: Asks, id: string): readonly Notice[] {
  const kib = Number.parseInt(outputOf(size) ?? "0", 10);
  const gib = kib / 1024 ** 2;
  const isLarge = gib >= LIMIT_GIB;
  if (!isLarge) return [];
  const text = `the monitor's store has ${gib.toFixed(1)} GiB, and Ceph warns at ${LIMIT_GIB} GiB. ` +
    "The store grows while placement groups are not clean, " +
    `so check \`ceph status\` first; then run \`ceph tell mon.${id} compact\``;
  return [{ code: "disk", certainty: "proven", text }];
}
