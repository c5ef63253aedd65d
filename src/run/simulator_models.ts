import { TRACE } from "../../plugins/ceph-mon/bootstrap.ts";
import type { CephMonOptions } from "../../plugins/ceph-mon/options.ts";
import { MIN_RELEASE, STATE } from "../../plugins/ceph-mon/check/read.ts";
import { FAILED as CEPH_FAILED, FORMER as CEPH_FORMER } from "../../plugins/ceph-mon/upgrade/marks.ts";
import { clientUrl, type EtcdOptions, peerUrl } from "../../plugins/etcd/options.ts";
import { AGE, DOWNGRADE, FAILED, FORMER, PASSWORDS, STORED } from "../../plugins/etcd/settings/sources.ts";
import {
  clientAddress,
  isStatic,
  peerAddress,
  type ZooKeeperOptions,
} from "../../plugins/zookeeper/options.ts";
import { HIGHEST, UNNAMED, VERSION } from "../../plugins/zookeeper/check/read.ts";
import { RESTART, RUNNING, SERVERS, WRITTEN } from "../../plugins/zookeeper/static/server_list.ts";
import {
  AGE as ZK_AGE,
  BACK as ZK_BACK,
  FAILED as ZK_FAILED,
  FORMER as ZK_FORMER,
} from "../../plugins/zookeeper/upgrade/marks.ts";
import type { ServiceConfig } from "../config/config.ts";
import type { Options } from "../playbook/options.ts";
import { etcdModel } from "../sim/etcd/model.ts";
import { cephModel } from "../sim/ceph/model.ts";
import type { Model } from "../sim/model.ts";
import { zookeeperModel } from "../sim/zookeeper/model.ts";

/** What `version:` can ask for: each version of the archives, and its minor version. */
const wantedOf = (archives: Readonly<Record<string, string>> = {}): readonly string[] =>
  Object.keys(archives).flatMap((v) => [v, v.replace(/\.\d+$/, "")]);

/** By the plugin that read the options with its own spec. */
const models: Readonly<Record<string, (options: Options) => Model>> = {
  etcd: (options) => {
    const etcd = options as Options & EtcdOptions;
    return etcdModel({
      peerUrl: (n) => peerUrl(n, etcd),
      clientUrl: (n) => clientUrl(n, etcd),
      // Who names a file of credentials has authentication on.
      ...(etcd.ctlEnv === undefined ? {} : { passwords: PASSWORDS }),
      former: FORMER,
      age: AGE,
      failed: FAILED,
      downgrade: DOWNGRADE,
      stored: STORED,
      wanted: wantedOf(etcd.archives),
    });
  },
  zookeeper: (options) => {
    const zookeeper = options as Options & ZooKeeperOptions;
    return zookeeperModel({
      peerUrl: (n) => peerAddress(n, zookeeper),
      clientUrl: (n) => clientAddress(n, zookeeper),
      fixed: isStatic(zookeeper),
      twoDisks: zookeeper.dataLogDir !== undefined,
      ...(zookeeper.ensemble === undefined ? {} : { ensemble: zookeeper.ensemble }),
      keys: {
        version: VERSION,
        highest: HIGHEST,
        restart: RESTART,
        running: RUNNING,
        written: WRITTEN,
        servers: SERVERS,
        unnamed: UNNAMED,
        former: ZK_FORMER,
        age: ZK_AGE,
        back: ZK_BACK,
        failed: ZK_FAILED,
      },
      wanted: wantedOf(zookeeper.archives),
    });
  },
  "ceph-mon": (options) =>
    cephModel(
      { state: STATE, minRelease: MIN_RELEASE, trace: TRACE, former: CEPH_FORMER, failed: CEPH_FAILED },
      wantedOf((options as Options & CephMonOptions).archives),
    ),
};

/** The plugins whose services can be simulated. */
export const simulated: readonly string[] = Object.keys(models);

/** What the simulated processes of a service behave like; undefined where nobody has told. */
export const modelOf = ({ plugin, options }: Pick<ServiceConfig, "plugin" | "options">): Model | undefined =>
  Object.hasOwn(models, plugin.name) ? models[plugin.name]?.(options) : undefined;
