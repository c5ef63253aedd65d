/**
 * The folders outside the state directory that runs write to. The hardened service may write nowhere else.
 *
 * @module
 */
import { dirname } from "node:path";
import type { Config } from "../../config/config.ts";

const servicesOf = (configs: readonly Config[]): Config["services"] => configs.flatMap((one) => one.services);

/** The folders for snapshots, their copies, and published addresses. */
export const ownFolders = (configs: readonly Config[]): readonly string[] => [
  ...new Set(
    servicesOf(configs).flatMap(({ policy: { backup }, publish = [] }) => [
      ...backup === false ? [] : [backup.dir ?? "", ...(backup.copyTo ?? []).map(({ url }) => url)],
      ...publish.map(({ file }) => file === undefined ? "" : dirname(file)),
    ]).filter((one) => one.startsWith("/")),
  ),
];

/** The folders for backup copies, which may be on a share. */
export const copyFolders = (configs: readonly Config[]): readonly string[] =>
  servicesOf(configs).flatMap(({ policy: { backup } }) => backup && backup.copyTo || [])
    .map(({ url }) => url).filter((url) => url.startsWith("/"));

export const metricsFolders = (configs: readonly Config[]): readonly string[] => [
  ...new Set(configs.flatMap(({ metrics }) => metrics === undefined ? [] : [dirname(metrics.textfile)])),
];
