/** etcd on real hosts. */
import { etcdAdapter } from "./adapters/etcd.ts";
import { conformsOnHosts } from "./real_hosts.ts";

const withTls = etcdAdapter({ etcd: "3.5", tls: true });

conformsOnHosts({
  usual: {
    adapter: withTls,
    plays:
      "unproven bootstrap add replaceDead repairCrashed repairWiped ownLines restartCrashed quorumLost frozen diskFull maintain",
  },
  inTurn: [
    { ...etcdAdapter({ etcd: "3.4" }), checksEffects: true },
    etcdAdapter({ etcd: "3.7" }),
    withTls,
    etcdAdapter({ etcd: "3.6" }),
    etcdAdapter({ etcd: "3.5", base: "trixie" }),
  ],
});
