/** The version in the output of `etcd --version`. */
export const versionInOutput = (out: string | undefined): string | undefined =>
  /etcd Version: (\S+)/.exec(out ?? "")?.[1];
