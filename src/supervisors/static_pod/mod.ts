/**
 * The kubelet as the supervisor of a service that runs in a static pod. The kubelet runs the pod while its manifest is in the
 * folder of static pods, and ignores names that start with a dot. So each change of state is one atomic rename:
 *
 * | file                  | state                                          |
 * | --------------------- | ---------------------------------------------- |
 * | `NAME`                | the kubelet runs the pod, also after a reboot  |
 * | `.NAME.stopped`       | stopped by Quorate, which may start it again   |
 * | `.NAME.disabled`      | stopped by an operator; with the mark, fenced  |
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { UnitFacts } from "../../model/facts/node.ts";
import type { Asks } from "../../playbook/contract/plugin.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { Supervisor, UnitReading } from "../../playbook/contract/supervisor.ts";
import kubelet from "./kubelet.sh" with { type: "text" };
import manifests from "./manifest.sh" with { type: "text" };
import primitives from "./primitives.sh" with { type: "text" };
import programs from "./programs.sh" with { type: "text" };

/** A static pod with one container, which uses the host's network and mounts its data directory at the host's path. */
export interface StaticPod {
  readonly service: string;
  /** The path of the manifest in the kubelet's folder. */
  readonly manifest: string;
  /** The name of the pod, of its container and of its process. */
  readonly name: string;
  readonly dataDir: string;
  /** An argument of the process that no other static pod on the host has. */
  readonly argument: string;
  /** The service's binaries in `/usr/local/bin` of the image. */
  readonly binaries: readonly string[];
}

/** What a check finds out about the pod besides its state. */
export interface PodFacts {
  /** The text of the manifest, also while the pod is stopped. Undefined if there is none. */
  readonly manifest: string | undefined;
  /** Other files in the kubelet's folder that define the same pod. */
  readonly strays: readonly string[];
  /** True if the kubelet and a container runtime are running, so the pod can be started. */
  readonly hasKubelet: boolean;
  /** A `kubeadm` process runs on the host. */
  readonly hasKubeadm: boolean;
}

/** Where a node keeps the copies of the image's binaries. */
export const podBinaries = (service: string): string => `/var/lib/quorate/${service}/bin`;

/** The name under which the manifest of a pod is kept while it must not run. */
export const parkedManifest = (manifest: string, state: "stopped" | "disabled"): string =>
  manifest.replace(/[^/]*$/, (name) => `.${name}.${state}`);

/** Reads the answers of `sv_check`. */
export const readPod = (asks: Asks): PodFacts => ({
  manifest: asks.manifest?.code === 0 ? asks.manifest.out : undefined,
  strays: asks.strays?.out.split("\n").filter((path) => path !== "") ?? [],
  hasKubelet: asks.kubelet?.code === 0,
  hasKubeadm: asks.kubeadm?.code === 0,
});

/** Caches the supervisors, because the selection of shell functions is cached for each supervisor object. */
const supervisors = new Map<string, Supervisor>();

/** The supervisor of one static pod. Its functions ignore the name of the unit. */
export function staticPod(pod: StaticPod): Supervisor {
  const settings = settingsOf(pod);
  const supervisor = supervisors.get(settings) ?? {
    shell: [settings, primitives, manifests, kubelet, programs].join("\n"),
    capabilities: { startGuard: false, restartPreflight: true, systemdUnit: false },
    programs: ["systemctl"],
    ownUnit: "kubelet.service",
    logs: `/var/log/pods/*_${pod.name}-*/${pod.name}/`,
    read: (asks) => read(asks, pod),
  };
  supervisors.set(settings, supervisor);
  return supervisor;
}

const escaped = (text: string): string => text.replace(/[.[\\()*+?{|^$]/g, "\\$&");

function settingsOf({ service, manifest, name, dataDir, argument, binaries }: StaticPod): string {
  const values = {
    live: manifest,
    stopped: parkedManifest(manifest, "stopped"),
    disabled: parkedManifest(manifest, "disabled"),
    marks: `/var/lib/quorate/${service}`,
    bin: podBinaries(service),
    cache: `/var/cache/quorate/pods/${service}`,
    name,
    data: dataDir,
    argument,
    binaries: binaries.join(" "),
    // A file defines this pod if its metadata has the pod's name, or if it contains the pod's identifying argument.
    pattern: `^  name: "?${escaped(name)}"?$|${escaped(argument)}/?(["',[:space:]]|$)`,
  };
  return `pod_settings() {\n${
    Object.entries(values).map(([key, value]) => `\tpod_${key}=${quote(value)}\n`).join("")
  }}\n`;
}

function read(asks: Asks, { manifest }: StaticPod): UnitReading {
  const lines = asks.unit?.code === 0 ? asks.unit.out.split("\n") : [];
  const get = (key: string) => lines.find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1);
  const state = get("ActiveState");
  const enabled = get("UnitFileState") ?? "";
  const facts: UnitFacts = {
    load: state === undefined ? "unknown" : "loaded",
    active: activeStateOf(state),
    enabled,
    restarts: undefined,
    result: "",
    mainPid: Number(get("MainPID")) || undefined,
    stopCommand: `mv ${manifest} ${parkedManifest(manifest, "disabled")}`,
    ...enabled === "disabled" && { disabled: howDisabled(manifest, readPod(asks).manifest !== undefined) },
  };
  return { facts, id: undefined, ignoresFence: false, exit: startErrorIn(asks) };
}

/** A container that never starts has no log, so only the kubelet knows why. One that crashes has logged its own error. */
function startErrorIn(asks: Asks): string | undefined {
  const reason = asks["start-error"]?.out.trim();
  if (!reason || reason === "CrashLoopBackOff") return undefined;
  return `the kubelet cannot start the container: ${reason}`;
}

function activeStateOf(state: string | undefined): UnitFacts["active"] {
  if (state === "active" || state === "inactive") return state;
  // A pod that should run but has no process counts as failed. It is waiting for the kubelet's back-off, which takes up
  // to 5 minutes.
  return state === "activating" ? "failed" : "unknown";
}

function howDisabled(manifest: string, isParked: boolean): NonNullable<UnitFacts["disabled"]> {
  const parked = parkedManifest(manifest, "disabled");
  return isParked
    ? {
      what: `an operator has disabled the static pod (${parked})`,
      now: advise({ shell: `mv ${parked} ${manifest}` }),
    }
    : {
      what: `the manifest ${manifest} is missing`,
      now: advise(
        { if: "kubeadm has reset the node", removeMember: "the node" },
        "otherwise",
        { restore: "the manifest" },
        "or",
        { to: "keep the pod stopped", restore: `it as ${parked}` },
      ),
    };
}
