/**
 * Which versions of the services the hosts can have, and where each comes from. The only place where a version is pinned.
 *
 * @module
 */
import { builtEtcd } from "./build.ts";
import { fromMaven } from "./maven.ts";
import { type Later, ofLaterDebian } from "./later.ts";

/**
 * A minor version, which stands for its newest known patch, or an exact version from 3.5 on. 3.4 is the
 * version of Debian 12.
 */
export type EtcdVersion = "3.4" | "3.5" | "3.6" | "3.7" | `3.${number}.${number}`;
export type ZooKeeperVersion = "3.8" | "3.9" | "3.10";

/** The versions that are built from source, because no Debian release has them yet. */
const BUILT = { "3.6": "3.6.17", "3.7": "3.7.4" } as const;

const ETCD_PACKAGES = ["etcd-server", "etcd-client"];

/** Parses an etcd version from a command line. Returns undefined if the lab cannot provide it. */
export function etcdVersion(text: string): EtcdVersion | undefined {
  if (text === "3.4" || text === "3.5" || text === "3.6" || text === "3.7") return text;
  const [, minor, patch] = /^3\.(\d+)\.(\d+)$/.exec(text) ?? [];
  return Number(minor) >= 5 ? `3.${Number(minor)}.${Number(patch)}` : undefined;
}

/** The layer for this etcd version, or undefined if the hosts use this machine's own package. */
export function laterEtcd(version: EtcdVersion = "3.4"): Later | undefined {
  if (version === "3.4") return undefined;
  if (version === "3.5") return ofLaterDebian("etcd", version, "usr/bin", ETCD_PACKAGES);
  const exact = version === "3.6" || version === "3.7" ? BUILT[version] : version;
  return builtEtcd(exact, ETCD_PACKAGES);
}

const ZOOKEEPER_3_10_SHA256 = "1a1966b538b6150fd14803c6c5d458b0b9371d15060be488f592d2d4ca985302";

export function laterZooKeeper(version: ZooKeeperVersion = "3.8"): Later | undefined {
  if (version === "3.8") return undefined;
  const folder = "usr/share/java";
  const packages = ["libzookeeper-java"];
  // Debian 12 has all libraries that 3.9 needs.
  if (version === "3.9") return ofLaterDebian("zookeeper", version, folder, packages);
  return { ...fromMaven("zookeeper", "3.10.0", ZOOKEEPER_3_10_SHA256), folder, packages };
}

/** Each release of Kafka, with the SHA-256 of what `sha256sum *.jar` prints for its jars. */
const KAFKA = {
  "3.9": { release: "3.9.2", sha256: "c4d9af6f2421bbddfe55110625b6e55cdc7fc44e1a5de79deedd049b3c62b31d" },
  "4.4": { release: "4.4.0", sha256: "7f0255b316d8f6cab4f75909be84b0c9a447c84c812fbdb08bfc35583b693084" },
} as const;
export type KafkaVersion = keyof typeof KAFKA;

export const isKafkaVersion = (text: string): text is KafkaVersion => Object.hasOwn(KAFKA, text);

export const laterKafka = (version?: KafkaVersion): Later | undefined =>
  version && fromMaven("kafka", KAFKA[version].release, KAFKA[version].sha256);
