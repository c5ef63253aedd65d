/**
 * Names for hosts and services that have none in a config yet.
 *
 * @module
 */
import type { ServicePlan } from "../../model/plan.ts";
import type { SetupProblem, Wishes } from "../../playbook/contract/adopt.ts";

/** Possible names of a host, the best first. */
type Candidates = readonly (string | undefined)[];

/** The names that a config accepts. */
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;

/** A distinct name for each host: its first candidate that no other host has, or else a numbered name. */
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
 * A unit is named where a host runs several of the plugin's services. Each needs a name of its own, because nodes and the state
 * directory keep its traces by that name.
 */
export const serviceName = (plugin: string, { unit }: Wishes): string => {
  const name = unit?.replace(/\.service$/, "").replaceAll(/[^A-Za-z0-9._-]/g, "-") ?? "";
  return NAME.test(name) ? name : plugin;
};

/** Two clusters of one name would share their snapshots: each would delete the other's, and list them as its own. */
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
