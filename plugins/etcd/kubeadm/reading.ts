/**
 * Reads the node check of etcd in a static pod.
 *
 * The kubelet starts etcd on a wiped disk at once. Unless the manifest is sealed, the result is an "impostor": an
 * empty cluster of one. On the first node it even has the real cluster id and member id, so ids prove nothing
 * here. But its data lists one member and no removed ones, which is impossible for a cluster that ever had two
 * members (check.sh).
 *
 * @module
 */
import {
  type Asks,
  followProcedure,
  type HostNode,
  type NodeFacts,
  type NodeReading,
  type Notice,
  readPod,
} from "quorate";
import { readEtcd } from "../check/read.ts";
import { detailsOf } from "../details.ts";
import type { EtcdOptions } from "../options.ts";
import { flawOf, forcesNewCluster, isSealed, readManifest } from "./manifest.ts";
import type { PodDetails } from "./pod_details.ts";

/** The details of the node's static pod, or undefined if the node was not checked. */
export const podOf = (facts: Pick<NodeFacts, "details"> | undefined): PodDetails | undefined =>
  detailsOf(facts).pod;

export function readPodMember(
  given: Asks,
  node: HostNode,
  options: EtcdOptions,
  service: string,
): NodeReading {
  const facts = readPod(given);
  const manifest = facts.manifest === undefined ? undefined : readManifest(facts.manifest);
  const [impostorId, origin] = given.impostor?.out.split(" ") ?? [];
  const pod: PodDetails = { ...facts, manifest, impostorId };
  // A pod has no unit, environment file or installed binary. Adapt the answers, so that the reader for systemd can be used.
  const { unit: _, ...asks } = given;
  const answer = (out: string) => ({ code: 0, out, err: "" });
  const version = manifest?.version && { version: answer(`etcd Version: ${manifest.version}\n`) };
  const read = readEtcd({ ...asks, env: answer(""), ...version }, node, options, service);
  const reading: NodeReading = {
    ...read,
    dataPath: manifest?.flags["--data-dir"],
    details: { ...read.details, pod },
    // The other notices about the unit give advice for systemd.
    notices: [...read.notices.filter(({ code }) => code !== "unit"), ...noticesOf(pod, options)],
    view: read.view && given.leaderless?.code === 0
      ? { ...read.view, local: "no", trouble: "etcd has found no leader since its start" }
      : read.view,
    ...facts.hasKubeadm && { otherTool: "kubeadm" },
  };
  return impostorId === undefined ? reading : asImpostor(reading, origin === "new", service);
}

const IMPOSTOR_TEXT = "etcd has started a cluster of its own, without this member's data";

/**
 * Discards everything that an impostor (an empty cluster on a wiped disk) reports, including its health and
 * its member list.
 */
function asImpostor(reading: NodeReading, isNew: boolean, service: string): NodeReading {
  const marks = `/var/lib/quorate/${service}`;
  const text = isNew
    ? `${IMPOSTOR_TEXT}; \`quorate apply\` stops that cluster. If you created it on purpose, ${
      followProcedure("move-file-aside", `for ${marks}`)
    }`
    : `${IMPOSTOR_TEXT}. If you restored the data on purpose, ${
      followProcedure("move-file-aside", `for ${marks}/latch`)
    }`;
  return {
    ...reading,
    impostor: isNew ? "empty" : "unproven",
    notices: [{ code: "disk", certainty: "proven", text }, ...reading.notices],
    view: reading.view && {
      identity: typeof reading.disk === "string" ? undefined : reading.disk,
      linearizable: "no",
      local: "no",
      members: undefined,
      leaderId: undefined,
      role: undefined,
      term: undefined,
      index: undefined,
      version: undefined,
      alarms: [],
      pristine: "no",
      trouble: IMPOSTOR_TEXT,
    },
  };
}

function noticesOf({ manifest, strays, hasKubelet }: PodDetails, options: EtcdOptions): readonly Notice[] {
  const flaw = manifest && flawOf(manifest, options.dataDir);
  const texts = strays.map((path) =>
    `the kubelet also starts etcd from ${path}: move that file out of the kubelet's manifest folder`
  );
  if (manifest && !hasKubelet) {
    texts.push("the kubelet or its container runtime does not run, so nothing would restart etcd");
  }
  if (flaw) texts.push(`Quorate cannot stop or start this member, because of ${options.manifest}: ${flaw}`);
  if (manifest && forcesNewCluster(manifest)) {
    texts.push(
      `at its next start etcd would remove all other members: remove --force-new-cluster from ${options.manifest}`,
    );
  }
  if (manifest && !isSealed(manifest)) {
    texts.push(
      `${options.manifest} would let etcd start on an empty disk, without its data (see docs/etcd.md)`,
    );
  }
  if (Object.keys(options.env).length > 0) {
    texts.push(
      "options.env has no effect on a static pod: use etcd.local.extraArgs in kubeadm's ClusterConfiguration",
    );
  }
  return texts.map((text) => ({ code: "unit", certainty: "proven", text }));
}
