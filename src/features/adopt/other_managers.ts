/**
 * Recognizes a cluster that another manager owns, and names that manager's own procedures. Such a manager would undo Quorate's changes.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { ProbeOf } from "../../node/check.ts";
import { forCluster, linesOf, processesOf, stoppedUnitsOf } from "../../playbook/checks/discovery.ts";
import type { SetupObstacle } from "../../playbook/contract/adopt.ts";
import type { Adopter, Refused } from "./types.ts";
import probe from "./other_managers.sh" with { type: "text" };
import type { Probed } from "./probe.ts";

export const managerProbe: ProbeOf = { name: "other-managers", probe };

/** The evidence and the advice for one kind of manager. `where` is the data directory, or the pod. */
type Advice = (where: string, plugin: string) => readonly [evidence: string, unblock: AdviceText];

const rancher = (name: string): Advice => (where, plugin) => [
  `${name} manages the ${plugin} in ${where}, so Quorate cannot`,
  advise(
    { use: `${name}'s own procedures` },
    {
      if: "there is a quorum",
      note: "`kubectl delete node NAME` removes a dead server, and a new server joins when it starts",
    },
    { if: "a majority is lost for good", note: "its manual on backups and restores applies" },
  ),
];

function kubernetes(where: string, plugin: string): ReturnType<Advice> {
  const [, namespace, name] = /^([a-z0-9-]+)\/([a-z0-9.-]+)$/.exec(where) ?? [];
  return [
    `Kubernetes manages ${plugin} in ${name === undefined ? "a pod" : `the pod ${where}`}, so Quorate cannot`,
    advise(
      { to: "change the cluster", use: "the operator or Helm chart that created the pod" },
      ".",
      {
        note: `\`kubectl describe pod -n ${namespace ?? "NAMESPACE"} ${
          name ?? "NAME"
        }\` shows its owner under "Controlled By"`,
      },
    ),
  ];
}

const MANAGERS: ReadonlyMap<string, Advice> = new Map<string, Advice>([
  ["k3s", rancher("k3s")],
  ["rke2", rancher("RKE2")],
  ["kubernetes", kubernetes],
  ["cephadm", (where) => [
    `cephadm manages the monitor in ${where}, so Quorate cannot`,
    advise(
      { to: "change the monitors", use: "`ceph orch apply mon` with the full placement" },
      ".",
      { note: "that needs a quorum; without one, `cephadm ls` shows each monitor's unit and state" },
    ),
  ]],
]);

interface Managed {
  readonly plugin: string;
  readonly pid: string;
  readonly advice: ReturnType<Advice>;
}

const managedOn = ({ answers }: Probed): readonly Managed[] =>
  linesOf(answers.get(managerProbe.name)?.managers?.out).flatMap((line) => {
    const [manager = "", plugin = "", pid = "", where = ""] = line.split(" ");
    const advice = MANAGERS.get(manager)?.(where, plugin);
    return advice === undefined || !answers.has(plugin) ? [] : [{ plugin, pid, advice }];
  });

function hasUnmanagedService(host: Probed, { name, adopt }: Adopter): boolean {
  const asks = host.answers.get(name) ?? {};
  const managed = managedOn(host).map(({ pid }) => pid);
  if (stoppedUnitsOf(asks).some(({ isWanted }) => isWanted)) return true;
  // A plugin can find its service without a process, as in kubeadm's manifest.
  const processes = processesOf(asks);
  return adopt.runs(asks) && (processes.length === 0 || processes.some(({ pid }) => !managed.includes(pid)));
}

/**
 * The refusal if every service on these hosts belongs to another manager. If there is any other service, its obstacle
 * is reported instead.
 */
export function otherManagers(plugins: readonly Adopter[], hosts: readonly Probed[]): Refused | undefined {
  const [first] = hosts.flatMap(managedOn);
  if (first === undefined) return undefined;
  if (hosts.some((host) => plugins.some((plugin) => hasUnmanagedService(host, plugin)))) return undefined;
  const remarks = hosts.flatMap((host) =>
    managedOn(host).map(({ advice: [evidence, unblock] }): SetupObstacle => ({
      kind: "stop",
      host: host.name,
      evidence,
      unblock,
    }))
  );
  return { kind: "unkeepable", service: first.plugin, remarks: forCluster(remarks) };
}
