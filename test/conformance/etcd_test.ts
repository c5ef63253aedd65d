/** etcd 3.5 with TLS on real hosts. */
import { etcdAdapter } from "./adapters/etcd.ts";
import { conformsOnHosts } from "./real_hosts.ts";

conformsOnHosts(
  etcdAdapter({ etcd: "3.5", tls: true }),
  `unproven bootstrap add replaceDead repairCrashed repairWiped ownLines restartCrashed quorumLost frozen diskFull maintain`,
);
