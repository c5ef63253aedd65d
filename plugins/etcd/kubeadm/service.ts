/**
 * Describes a service whose etcd runs in kubeadm's static pods, as changes to the description for systemd.
 *
 * @module
 */
import {
  type Binding,
  type Described,
  type Drift,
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
import { NO_UPGRADE, podForbids } from "./forbids.ts";
import manifestShell from "./manifest.sh" with { type: "text" };
import { isSealed } from "./manifest.ts";
import { podOf, readPodMember } from "./reading.ts";

type Describe = (binding: Binding<EtcdOptions>) => Described<Bound>;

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
    prelude: (command, isReadOnly) => {
      // A readiness check must not write among the marks.
      if (isReadOnly) return 'pod_check_tools || { quorate_fail "$pod_why"; exit; }\n';
      // A temporary instance, and a restore, need the binaries of the current image.
      const needsCurrentImage = command.includes(binary) ||
        /\b(etcdutl|etcd_ready_snapshot|etcd_pod_can_bump)\b/.test(command);
      if (needsCurrentImage) return "pod_copy_tools || exit\n";
      return /\betcdctl\b/.test(command) ? "pod_tools || exit\n" : "";
    },
    check: (node) => etcdCheck(options, node, "", "etcd_pod_look"),
    read: (asks, node) => readPodMember(asks, node, options, name),
    forbids: (change, seen) => podForbids(options, change, seen),
    configuration: {
      drift: (facts, _node, _member, seen) => driftOf(options, facts, seen),
      writes: () => ({}),
      effective: etcdEffective,
    },
    nodeTests: (underSystemd.nodeTests ?? []).filter(({ when }) => when !== "settings"),
    upgrade: { upgrades: () => NO_UPGRADE },
    recovery: {
      ...underSystemd.recovery,
      survey: {
        ...survey,
        load: etcdLoad(name, options),
        ask: (node, silent) => `${silent.length > 0 ? "pod_tools\n" : ""}${survey.ask(node, silent)}`,
      },
    },
  };
};

/** The seal needs a restart, which a cluster of one or two voters cannot afford; a notice reports it there. */
function driftOf({ configureMembers }: EtcdOptions, facts: NodeFacts, seen: Observation): Drift {
  const manifest = podOf(facts)?.manifest;
  const isDue = configureMembers && manifest !== undefined && !isSealed(manifest) && seen.quorum.voters >= 3;
  return {
    settings: isDue ? { "--initial-cluster": "the member alone", "--initial-cluster-state": "existing" } : {},
  };
}
