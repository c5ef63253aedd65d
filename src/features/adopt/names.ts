/**
 * Names for hosts and services that have none in a config yet.
 *
 * @module
 */
import type { ServicePlan } from "../../model/runs/plan.ts";
import type { SetupProblem, Wishes } from "../../playbook/contract/adopt.ts";

/** Possible names of a host, the best first. */
type Candidates = readonly (string | undefined)[];

/** The names that a config accepts. */
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;

/** Chooses a distinct name for each host: its first candidate that no other host has, or else a numbered name. */
export function namesFor(hosts: readonly Candidates[]): readonly string[] {
  const valid = hosts.map((candidates) => candidates.filter((name) => name !== undefined && NAME.test(name)));
  const isUnique = (name: string | undefined): boolean =>
    valid.filter((candidates) => candidates.includes(name)).length === 1;
  const taken = new Set(valid.flat());
  return valid.map((candidates, index) => {
    let number = index + 1;
    while (taken.has(`node${number}`)) number++;
    const name = candidates.find(isUnique) ?? `node${number}`;
    taken.add(name);
    return name;
  });
}

/** A host's own name without its domain. */
export const shortName = (name: string | undefined): string | undefined => name?.trim().split(".")[0];

/**
 * The name of the adopted service. If the operator has named a unit, the host may run several services of this plugin.
 * Each then needs its own name, because the files on the nodes and in the state directory are stored under it.
 */
export const serviceName = (plugin: string, { unit }: Wishes): string => {
  const name = unit?.replace(/\.service$/, "").replaceAll(/[^A-Za-z0-9._-]/g, "-") ?? "";
  return NAME.test(name) ? name : plugin;
};

/**
 * Warns if the state directory knows another cluster under this service's name. The two would share their snapshots:
 * each would list the other's as its own, and delete them.
 */
export const namesakes = (
  { name, seen: { clusterId } }: ServicePlan,
  known: string | undefined,
): readonly SetupProblem[] =>
  known === undefined || clusterId === undefined || known === clusterId ? [] : [{
    kind: "note",
    evidence: `this machine has managed another cluster, ${known}, under the name ${name}`,
    unblock: `if that cluster still exists, rename this service ` +
      "in the config before the first apply, because snapshots are stored under the service name",
  }];
