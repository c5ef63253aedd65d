/**
 * Describes a service whose etcd runs in kubeadm's static pods, as changes to the description for systemd.
 *
 * @module
 */
import {
  type Binding,
  type Described,
  type Drift,
  type HostNode,
  type Joiner,
  type NodeFacts,
  type Observation,
  podBinaries,
  staticPod,
} from "quorate";
import { etcdCheck } from "../check/check.ts";
import type { EtcdOptions } from "../options.ts";
import type { Bound } from "../context.ts";
import { etcdLoad, etcdSurvey } from "../recovery/survey.ts";
import checkShell from "./check.sh" with { type: "text" };
import { etcdEffective } from "../settings/inspection.ts";
import { configuredSettings } from "../settings/given.ts";
import { etcdJoiner } from "../settings/like_peers.ts";
import { etcdSettings } from "../settings/table.ts";
import { NO_UPGRADE, podForbids } from "./forbids.ts";
import manifestShell from "./manifest.sh" with { type: "text" };
import { isSealed } from "./manifest.ts";
import { podOf, readPodMember } from "./reading.ts";

type Describe = (binding: Binding<EtcdOptions>) => Described<Bound>;

/** Only kubeadm chooses the version of a static pod. */
const NO_CONFIGURED_VERSION = "";
/** A smaller cluster loses its quorum while one member restarts. */
const MIN_VOTERS_FOR_RESTART = 3;
/** Like `provideTools`, for a readiness check, which must not write into Quorate's folder on the node. */
const PROVIDE_TOOLS_READ_ONLY = 'pod_check_tools || { quorate_fail "$pod_why"; exit; }\n';

/** Uses `describe` as it is, unless the options name a manifest. */
export const orStaticPod = (describe: Describe): Describe => (binding) => {
  const { name, options: { manifest, dataDir } } = binding;
  if (manifest === undefined) return describe(binding);
  const binary = `${podBinaries(name)}/etcd`;
  const options = {
    ...binding.options,
    unit: manifest.slice(manifest.lastIndexOf("/") + 1),
    user: "root",
    binary,
  };
  // `brings` lists the binaries that Quorate can install. It is dropped, because a pod gets them from its image.
  const { brings: _, ...underSystemd } = describe({ ...binding, options });
  const survey = etcdSurvey(options);
  const binaries = ["etcd", "etcdctl", "etcdutl"];
  return {
    ...underSystemd,
    supervisor: staticPod({
      service: name,
      manifest,
      name: "etcd",
      dataDir,
      argument: `--data-dir=${dataDir}`,
      binaries,
    }),
    programs: [],
    shell: [underSystemd.shell, checkShell, manifestShell].join("\n"),
    prelude: (command, isReadOnly) => isReadOnly ? PROVIDE_TOOLS_READ_ONLY : provideTools(command, binary),
    check: (node) => etcdCheck(options, node, NO_CONFIGURED_VERSION, "etcd_pod_look"),
    read: (asks, node) => readPodMember(asks, node, options, name),
    forbids: (change, seen) => podForbids(options, change, seen),
    configuration: {
      drift: (facts, _node, _member, seen) => driftOf(options, facts, seen),
      writes: () => ({}),
      effective: etcdEffective,
      settingsTable: etcdSettings,
      configured: () => configuredSettings(options),
      joiner: (node, seen) => podJoiner(node, seen, options),
    },
    nodeTests: (underSystemd.nodeTests ?? []).filter(({ when }) => when !== "settings"),
    upgrade: { upgrades: () => NO_UPGRADE },
    recovery: {
      ...underSystemd.recovery,
      survey: {
        ...survey,
        load: etcdLoad(name, options),
        ask: (node, silent) => {
          const provideEtcdctl = silent.length > 0 ? "pod_tools\n" : "";
          return provideEtcdctl + survey.ask(node, silent);
        },
      },
    },
  };
};

/** Only kubeadm writes the flags of a manifest. A node without a manifest cannot join, and `podForbids` says why. */
function podJoiner(node: HostNode, seen: Observation, options: EtcdOptions): Joiner {
  const manifest = podOf(seen.nodes[node.name])?.manifest;
  const hasOwnFile = manifest !== undefined;
  const unwritable = hasOwnFile ? options.manifest : undefined;
  const start = { node, settings: manifest?.flags ?? {}, program: manifest?.version, hasOwnFile, unwritable };
  return etcdJoiner(start, seen, options);
}

/** Shell text to run before `command`. The host has no etcd binaries, so those that it calls are copied out of the image. */
function provideTools(command: string, binary: string): string {
  // A temporary instance, and a restore, need the binaries of the current image.
  const isRestore = /\b(etcdutl|etcd_ready_snapshot|etcd_pod_can_bump)\b/.test(command);
  if (command.includes(binary) || isRestore) return "pod_copy_tools || exit\n";
  const callsEtcdctl = /\betcdctl\b/.test(command);
  return callsEtcdctl ? "pod_tools || exit\n" : "";
}

/**
 * Quorate changes a manifest only to "seal" it: two flags make etcd exit on an empty disk, instead of starting without its
 * data. The edit restarts the member, so a cluster that cannot afford a restart only gets a notice.
 */
function driftOf({ configureMembers }: EtcdOptions, facts: NodeFacts, seen: Observation): Drift {
  const manifest = podOf(facts)?.manifest;
  const isDue = configureMembers && manifest !== undefined && !isSealed(manifest) &&
    seen.quorum.voters >= MIN_VOTERS_FOR_RESTART;
  return {
    settings: isDue ? { "--initial-cluster": "the member alone", "--initial-cluster-state": "existing" } : {},
  };
}
