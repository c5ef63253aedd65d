/**
 * Why a change must not be made to etcd in kubeadm's static pods.
 *
 * @module
 */
import {
  type AdviceStep,
  type AdviceText,
  advise,
  allObjections,
  type Binding,
  type Change,
  type HostNode,
  type Objection,
  type Observation,
  parkedManifest,
  type Refusal,
} from "quorate";
import { detailsOf } from "../details.ts";
import { type EtcdOptions, ON_NODE, peerUrl } from "../options.ts";
import { unverifiedRecovery } from "../recovery/verified_releases.ts";
import { STALE } from "../settings/sources.ts";
import { etcdForbids, startOf } from "../versions/rules.ts";
import { flawOf, forcesNewCluster } from "./manifest.ts";
import { podOf } from "./reading.ts";

const unsupported = (
  what: string,
  node: string | undefined,
  evidence: string,
  unblock: AdviceText,
): Refusal => ({
  rule: "node",
  evidence,
  unblock,
  reason: { kind: "unsupported", what, node },
  preconditions: [{ kind: "changedByHand", what, node }],
});

export const NO_BOOTSTRAP: Refusal = unsupported(
  "bootstrap",
  undefined,
  "no etcd cluster exists, and only kubeadm can create one in static pods",
  advise(
    { shell: "kubeadm init", on: "the first node" },
    "and",
    { shell: "kubeadm join --control-plane", on: "the others" },
  ),
);

export const NO_UPGRADE: Refusal = unsupported(
  "upgrade",
  undefined,
  "the config sets `version:`, but only kubeadm can change the version of etcd in its static pods",
  advise(
    { unset: ["`version:`", "the service"] },
    "and",
    { shell: "kubeadm upgrade apply" },
    "then",
    { shell: "kubeadm upgrade node" },
  ),
);

export function podForbids(options: EtcdOptions, change: Change, seen: Observation): Objection | undefined {
  const onEach = (nodes: readonly HostNode[], objection: typeof cannotStart) =>
    allObjections(nodes.map((n) => objection(n, seen, options)));
  if (change.case === "upgrade" || change.case === "downgrade") return NO_UPGRADE;
  const busy = kubeadmRuns(seen);
  if (busy !== undefined) return busy;
  if (change.case === "bootstrap") return NO_BOOTSTRAP;
  // Without a quorum, the restart is allowed if at least one member can start.
  if (change.case === "restart") {
    return change.nodes.some((n) => !cannotStart(n, seen, options))
      ? undefined
      : onEach(change.nodes, cannotStart);
  }
  const start = startOf(change);
  const startedNode = change.case === "recover" || change.case === "restore" || change.case === "rebuild"
    ? change.node
    : start?.node;
  return allObjections([
    onEach(stoppedBy(change), cannotStop),
    startedNode && cannotStart(startedNode, seen, options),
    start?.how === "join" ? cannotJoin(start.node, seen, options) : undefined,
    unverifiedRecovery(change, seen),
  ]) ?? etcdForbids(change, seen);
}

/**
 * Refuses changes while kubeadm runs on a node, because it changes members and rewrites manifests without
 * taking a lock.
 */
function kubeadmRuns({ nodes }: Observation): Objection | undefined {
  const node = Object.values(nodes).find((facts) => podOf(facts)?.hasKubeadm)?.node;
  return node === undefined ? undefined : {
    ...unsupported(
      "kubeadmRuns",
      node,
      `kubeadm is running on ${node}`,
      advise({ nothing: "the next run continues once kubeadm has exited" }),
    ),
    passes: true,
    actionable: false,
  };
}

function stoppedBy(change: Change): readonly HostNode[] {
  switch (change.case) {
    case "recover":
    case "restore":
      return change.others;
    case "replace":
      return change.oldNode === undefined ? [] : [change.oldNode];
    case "remove":
    case "retire":
      return change.node === undefined ? [] : [change.node];
    default:
      return [];
  }
}

/** All nodes share one supervisor, which finds the process by the common data directory. */
const dataDirForbids = (node: string, own: EtcdOptions, common: EtcdOptions): Refusal | undefined =>
  own.dataDir === common.dataDir && own.walDir === undefined ? undefined : unsupported(
    "options",
    node,
    `${node} has its own dataDir or a walDir, which Quorate does not support for static pods`,
    advise({ use: "the same dataDir on all nodes, with the write-ahead log inside that directory" }),
  );

/** The refusals for static pods that follow from the options alone. */
export function unsupportedForPods({ options, nodes, optionsOn }: Binding<EtcdOptions>): Refusal | undefined {
  if (options.manifest === undefined) return undefined;
  const optionsOf = optionsOn ?? (() => options);
  return nodes.values().map(({ name }) => dataDirForbids(name, optionsOf(name), optionsOf(""))).find((
    refusal,
  ) => refusal !== undefined);
}

function cannotStop({ name }: HostNode, { nodes }: Observation, options: EtcdOptions): Refusal | undefined {
  const { strays = [], manifest } = podOf(nodes[name]) ?? {};
  if (strays.length > 0) {
    return unsupported(
      "strayManifest",
      name,
      `the kubelet on ${name} also starts etcd from ${strays.join(", ")}, so etcd would not stay stopped`,
      advise({
        procedure: [
          "move-file-aside",
          `for that file on ${name}, to a place outside the kubelet's manifest folder`,
        ],
      }),
    );
  }
  const optionsOf = options[ON_NODE] ?? (() => options);
  const own = dataDirForbids(name, optionsOf(name), optionsOf(""));
  if (own !== undefined) return own;
  const flaw = manifest && flawOf(manifest, options.dataDir);
  return flaw === undefined ? undefined : unsupported(
    "manifest",
    name,
    `Quorate cannot stop or start etcd with ${options.manifest} on ${name}: ${flaw}`,
    advise({ correct: "the manifest", on: name }, "or", { correct: "options.dataDir in the config" }),
  );
}

/**
 * Why the pod on this node could not start. This is also checked before a restart, which must not stop a
 * member that would stay down.
 */
export function cannotStart(node: HostNode, seen: Observation, options: EtcdOptions): Objection | undefined {
  const { name } = node;
  const facts = seen.nodes[name];
  const pod = podOf(facts);
  const path = options.manifest ?? "";
  const stopRefusal = cannotStop(node, seen, options);
  if (pod === undefined || stopRefusal !== undefined) return stopRefusal;
  // `kubeadm join` needs a cluster that serves.
  if (pod.manifest === undefined && seen.state !== "held") {
    const fix = advise({
      restore: `its manifest on ${name} as ${
        parkedManifest(path, "disabled")
      }, where the kubelet does not start it`,
    });
    return unsupported("noManifest", name, `${name} has no manifest for etcd`, fix);
  }
  if (pod.manifest === undefined) {
    const refusal = unsupported(
      "noManifest",
      name,
      `${name} has no manifest for etcd, and only kubeadm writes one`,
      advise(
        { shell: "kubeadm join --control-plane", on: name },
        { if: `you have a manifest for ${name}`, restore: `it as ${parkedManifest(path, "disabled")}` },
      ),
    );
    // `kubeadm join` fails while any member is unhealthy.
    return { ...refusal, needsRemovalFirst: true };
  }
  if (!pod.hasKubelet) {
    const evidence =
      `the kubelet or its container runtime does not run on ${name}, so etcd cannot be started there`;
    return unsupported(
      "noKubelet",
      name,
      evidence,
      advise({ shell: "systemctl status kubelet containerd", on: name }, "and", { start: "them" }),
    );
  }
  if (forcesNewCluster(pod.manifest)) {
    const evidence = `at its next start etcd on ${name} would remove all other members and serve alone`;
    return unsupported(
      "forceNewCluster",
      name,
      evidence,
      advise({ unset: ["--force-new-cluster", "the manifest"], on: name }),
    );
  }
  const stale = facts?.settings?.[STALE];
  // Only a member that the others can do without may leave, and join again.
  const otherwise: AdviceStep = seen.state === "held"
    ? { removeMember: "it" }
    : { write: ["its new address", "the manifest and its certificates (docs/etcd.md)"] };
  return stale === undefined ? undefined : unsupported(
    "address",
    name,
    `the manifest on ${name} has the address ${stale}, which the host no longer has`,
    advise({ give: [name, "that address again"] }, "or", otherwise),
  );
}

function cannotJoin(node: HostNode, { nodes }: Observation, options: EtcdOptions): Refusal | undefined {
  const facts = nodes[node.name];
  const { noCertificate } = detailsOf(facts);
  const url = podOf(facts)?.manifest?.flags["--initial-advertise-peer-urls"];
  const otherUrl = url === undefined || url === peerUrl(node, options) ? undefined : unsupported(
    "peerUrl",
    node.name,
    `the manifest on ${node.name} has the peer URL ${url}, but the config says ${peerUrl(node, options)}`,
    advise({ correct: `the address of ${node.name} in the config, or the peer URL in the manifest` }),
  );
  const uncertified = noCertificate === undefined || options.tls?.issue !== undefined
    ? undefined
    : unsupported(
      "certificate",
      node.name,
      `${node.name} has no certificate at ${noCertificate}`,
      advise({
        for: "each NAME of etcd-server, etcd-peer and etcd-healthcheck-client",
        shell: "kubeadm init phase certs NAME",
        on: node.name,
      }),
    );
  return allObjections([otherUrl, uncertified]);
}
