/**
 * The options that `init --from` finds on each host of an etcd cluster, and how a config writes those that differ.
 *
 * @module
 */
import { commonOptions, type FoundHost, type SetupProblem, type WrittenOptions } from "quorate";
import { etcdOptions } from "../options_spec.ts";
import { isSeparateLog, movingLogBack } from "../settings/nested_data.ts";
import type { FoundEtcd } from "./discovery.ts";
import type { Scheme } from "./tls.ts";

/**
 * A host with its etcd and its URLs. The URLs come from the member list, or else from the host's settings.
 */
export interface MemberHost extends Pick<FoundHost, "name" | "member"> {
  readonly etcd: FoundEtcd | undefined;
  readonly peer: Url | undefined;
  readonly client: Url | undefined;
}

export interface Url {
  readonly scheme: Scheme;
  readonly host: string;
  readonly port: number;
}

/** The options that every host has. Of a host that is down, only the ports are known. */
export const ownOptions = ({ etcd, client, peer }: MemberHost): WrittenOptions => ({
  unit: etcd?.unit,
  dataDir: etcd?.dataDir,
  envFile: etcd && envFileOf(etcd),
  clientPort: client?.port,
  peerPort: peer?.port,
  user: etcd?.user,
  binary: etcd?.binary,
});

/**
 * Returns the environment file. If there is none, it returns a path named after the unit, which joining nodes
 * will use.
 */
function envFileOf(etcd: FoundEtcd): string {
  const fileName = etcd.unit.replace(/\.service$/, "").replace(/[^A-Za-z0-9_.-]/g, "-") || "etcd";
  return etcd.envFile ?? `/etc/default/${fileName}`;
}

/** The directory of the write-ahead log, or undefined if the log is in its usual place. */
function logOf({ etcd }: MemberHost): string | undefined {
  const wal = etcd?.settings.ETCD_WAL_DIR?.replace(/\/+$/, "");
  return !wal || wal === `${etcd?.dataDir}/member/wal` ? undefined : wal;
}

/** A placeholder for messages. It overlaps no absolute path. */
const UNKNOWN_DATA_DIR = "DATA_DIR";

/** Reports a log directory that `options.walDir` cannot name. */
export function unsupportedLog(host: MemberHost): readonly SetupProblem[] {
  const log = logOf(host);
  const dataDir = host.etcd?.dataDir ?? UNKNOWN_DATA_DIR;
  return log === undefined || isSeparateLog(log, dataDir) ? [] : [{
    kind: "readOnly",
    evidence:
      `the write-ahead log directory of ${host.name} (${log}) is a relative path, or overlaps the data directory`,
    unblock: `to let Quorate make changes, ${movingLogBack(log, dataDir)}`,
    effect: { does: "restarts", nodes: [host.name] },
  }];
}

const DEFAULTS: WrittenOptions = {
  clientPort: etcdOptions.clientPort.default,
  peerPort: etcdOptions.peerPort.default,
  user: etcdOptions.user.default,
  binary: etcdOptions.binary.default,
  memberName: "{node}",
};
const VALID_NAME = new RegExp(etcdOptions.memberName.pattern);

/** The common options without defaults, and the exceptions by host. */
export function hostOptions(hosts: readonly MemberHost[]): ReturnType<typeof commonOptions> {
  const walDir = (host: MemberHost): string | undefined => {
    const log = logOf(host);
    return log && isSeparateLog(log, host.etcd?.dataDir ?? UNKNOWN_DATA_DIR) ? log : undefined;
  };
  const memberName = ({ member }: MemberHost): string | undefined => {
    if (member === undefined || !VALID_NAME.test(member.name)) return undefined;
    const isUnique = hosts.filter((host) => host.member?.name === member.name).length === 1;
    return isUnique ? member.name : undefined;
  };
  const common = (of: (host: MemberHost) => WrittenOptions) =>
    commonOptions(hosts.map((host) => ({ name: host.name, options: of(host) })));
  // Joining nodes get the common value. That would be wrong for a log directory that only some hosts have,
  // and for a name without a pattern.
  const allHaveLog = hosts.every((host) => host.etcd === undefined || walDir(host) !== undefined);
  const pattern = common((host) => ({ memberName: memberName(host) })).options.memberName;
  const hasPattern = String(pattern).includes("{node}");
  const { options, nodeOptions } = common((host) => ({
    ...ownOptions(host),
    walDir: allHaveLog ? walDir(host) : undefined,
  }));
  const exceptions = hosts.map((host) => {
    const log = walDir(host);
    const name = memberName(host);
    const own = { ...nodeOptions[host.name] };
    if (!allHaveLog && log !== undefined) own.walDir = log;
    const hasOwnName = name !== undefined && name !== host.name;
    if (!hasPattern && hasOwnName) own.memberName = name;
    return [host.name, own] as const;
  });
  const all = Object.entries({ ...options, ...(hasPattern ? { memberName: pattern } : {}) });
  return {
    options: Object.fromEntries(all.filter(([key, value]) => value !== DEFAULTS[key])),
    nodeOptions: Object.fromEntries(exceptions.filter(([, own]) => Object.keys(own).length > 0)),
  };
}
