/**
 * Reads the manifest that kubeadm writes for etcd. Quorate edits it line by line (manifest.sh), so it is read the same way.
 *
 * @module
 */
import { type EtcdSettings, isOn } from "../settings/sources.ts";

export interface PodManifest {
  /** The flags of etcd, keyed by their full names, such as `--data-dir`. */
  readonly flags: EtcdSettings;
  /** From the tag of the image. */
  readonly version: string | undefined;
  /** The paths that are both a `hostPath` and a `mountPath`. */
  readonly mounts: readonly string[];
  /** Every `mountPath`. */
  readonly targets?: readonly string[];
  readonly hostNetwork: boolean;
  /** For how long the liveness probe may time out before the kubelet restarts the container. Left out without that probe. */
  readonly livenessSeconds?: number;
}

/** `- --data-dir=/var/lib/etcd`, or a flag without a value. */
const FLAG_LINE = /^- +(--[a-z][a-z0-9-]*)(?:=(.*))?$/;

/** Captures `3.5.21` in `etcd:3.5.21-0`. */
const IMAGE_VERSION = /:v?(3\.\d+\.\d+)[^/]*$/;

/** Parses a manifest. Never throws: lines that it does not recognize are ignored. */
export function readManifest(text: string): PodManifest {
  const withoutCommentAndQuotes = (line: string): string =>
    line.replace(/\s#.*/, "").replace(/["']/g, "").trim();
  const lines = text.split("\n").map(withoutCommentAndQuotes);
  const valuesOf = (key: string): readonly string[] =>
    lines.map((line) => line.replace(/^- +/, "")).filter((line) => line.startsWith(`${key}: `))
      .map((line) => line.slice(key.length + 2).trim());
  const flags = lines.flatMap((line) => {
    const [, flag, value = "true"] = FLAG_LINE.exec(line) ?? [];
    return flag === undefined ? [] : [[flag, value] as const];
  });
  return {
    flags: Object.fromEntries(flags),
    version: IMAGE_VERSION.exec(valuesOf("image")[0] ?? "")?.[1],
    mounts: valuesOf("mountPath").filter((path) => valuesOf("path").includes(path)),
    targets: valuesOf("mountPath"),
    hostNetwork: valuesOf("hostNetwork").includes("true"),
    ...livenessOf(text),
  };
}

/** The line `livenessProbe:`, and the lines after it that are indented further. */
const LIVENESS_BLOCK = /^( +)livenessProbe:.*(?:\n\1 .*)*/m;

function livenessOf(text: string): Pick<PodManifest, "livenessSeconds"> {
  const probe = LIVENESS_BLOCK.exec(text)?.[0];
  if (probe === undefined) return {};
  // The defaults are those of Kubernetes.
  const value = (key: string, defaultValue: number): number =>
    Number(new RegExp(`\\b${key}: *(\\d+)`).exec(probe)?.[1]) || defaultValue;
  return {
    livenessSeconds: value("failureThreshold", 3) *
      Math.max(value("periodSeconds", 10), value("timeoutSeconds", 1)),
  };
}

/** Whether etcd would exit on an empty disk, because its flags require an existing cluster but name no other member. */
export const isSealed = ({ flags }: PodManifest): boolean =>
  flags["--initial-cluster-state"] === "existing" &&
  new Set(flags["--initial-cluster"]?.split(",").map((entry) => entry.split("=")[0])).size === 1;

/** Why Quorate cannot stop, start or edit this pod safely; undefined if it can. */
export function flawOf(
  { flags, mounts, targets, hostNetwork }: PodManifest,
  dataDir: string,
): string | undefined {
  const unsupportedFlag = ["--config-file", "--wal-dir", "--discovery", "--discovery-srv"].find((flag) =>
    flag in flags
  );
  const missingFlag = ["--name", "--data-dir", "--initial-advertise-peer-urls"].find((flag) => !flags[flag]);
  if (unsupportedFlag !== undefined) return `it has the flag ${unsupportedFlag}`;
  if (missingFlag !== undefined) return `it has no line \`- ${missingFlag}=VALUE\``;
  if (flags["--data-dir"] !== dataDir) return `its data directory is ${flags["--data-dir"]}, not ${dataDir}`;
  if (!mounts.includes(dataDir)) return `it does not mount ${dataDir} from the same path on the host`;
  const nestedMount = targets?.find((path) => path.startsWith(`${dataDir}/`) && path !== `${dataDir}/`);
  if (nestedMount !== undefined) return `part of its data is on a separate mount, ${nestedMount}`;
  return hostNetwork ? undefined : "it does not use the host's network";
}

/** Whether etcd would remove all other members at its next start. */
export const forcesNewCluster = ({ flags }: PodManifest): boolean => isOn(flags["--force-new-cluster"]);
