/** etcd on real hosts: 3.5 with TLS in the default run, and with `--long` every version, and Debian 13. */
import { etcdAdapter } from "./adapters/etcd.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(
  etcdAdapter({ etcd: "3.5", tls: true }),
  `unproven bootstrap add replaceDead repairCrashed repairWiped ownLines restartCrashed quorumLost marksLost frozen diskFull
  diskReadOnly paused masked maintain`,
);
conformsOnHosts(etcdAdapter({ etcd: "3.4" }), "", { effects: true });
conformsOnHosts(etcdAdapter({ etcd: "3.6" }), "");
conformsOnHosts(etcdAdapter({ etcd: "3.7" }), "");
conformsOnHosts(etcdAdapter({ etcd: "3.5", base: "trixie" }), "");
