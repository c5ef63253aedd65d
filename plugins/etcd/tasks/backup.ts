/**
 * The commands of a backup of etcd.
 *
 * @module
 */
import { type BackupCommands, fullBackupTitles, sh } from "quorate";
import { ownEndpoint } from "../etcdctl.ts";
import { clientUrl, tlsFor, TRANSITION } from "../options.ts";
import type { Bound } from "../context.ts";
import { clientText } from "./client.ts";
import { inTransition } from "../settings/tls_transition.ts";

export const etcdBackup: BackupCommands<Bound> = {
  titles: fullBackupTitles,
  data: ({ options }) => `${options.etcd.dataDir}/member/snap/db`,
  take({ options, seen, member, node, dir, file }) {
    const current = inTransition(options.etcd, seen);
    const url = ownEndpoint(member, node, current, seen) ?? clientUrl(node, current);
    return sh`etcd_backup ${clientText(current, url)} ${dir} ${file}`;
  },
  verify({ options, seen, node, dir, file }) {
    const current = inTransition(options.etcd, seen);
    const clientTls = current[TRANSITION]?.hasPlainClients(node.name)
      ? undefined
      : tlsFor(current, "clients");
    const url = `${clientTls === undefined ? "http" : "https"}://127.0.0.1:2379`;
    // The snapshot has the cluster's users, and a client may be known only by its certificate.
    const tlsFlags = clientTls === undefined
      ? []
      : [`--cert-file=${clientTls.cert}`, `--key-file=${clientTls.key}`];
    if (clientTls?.clientCertAuth) tlsFlags.push(`--trusted-ca-file=${clientTls.ca}`, "--client-cert-auth");
    return sh`etcd_verify ${clientText(current, url)} ${dir} ${file} ${[current.binary, url, ...tlsFlags]}`;
  },
  readBack(facts, revision) {
    // `etcd_verify` reads from this file which revision the backup must have.
    const expectedFile = `${facts.dir}/expected`;
    return sh`echo ${revision} >${expectedFile} && ${etcdBackup.verify(facts)}`;
  },
};
