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
    const o = inTransition(options.etcd, seen);
    return sh`etcd_backup ${
      clientText(o, ownEndpoint(member, node, o) ?? clientUrl(node, o))
    } ${dir} ${file}`;
  },
  verify({ options, seen, node, dir, file }) {
    const o = inTransition(options.etcd, seen);
    const own = o[TRANSITION]?.hasPlainClients(node.name) ? undefined : tlsFor(o, "clients");
    const url = `${own === undefined ? "http" : "https"}://127.0.0.1:2379`;
    // The snapshot has the cluster's users, and a client may be known only by its certificate.
    const tls = own === undefined ? [] : [`--cert-file=${own.cert}`, `--key-file=${own.key}`];
    if (own?.clientCertAuth) tls.push(`--trusted-ca-file=${own.ca}`, "--client-cert-auth");
    return sh`etcd_verify ${clientText(o, url)} ${dir} ${file} ${[o.binary, url, ...tls]}`;
  },
  readBack: (f, revision) => sh`echo ${revision} >${`${f.dir}/expected`} && ${etcdBackup.verify(f)}`,
};
