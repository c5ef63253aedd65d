/**
 * Finds out, while a cluster is healthy, whether its backups, repairs, spares, `recover` and `restore` would work. It changes
 * nothing, takes no lock, and needs no state directory.
 *
 * For every service, it tests the safety rules, writable folders, free space, and a private network to verify
 * backups. For a spare, it tests the unit, ports, certificates and network. Each plugin adds its tools, credentials
 * and foreign files. A check that gets no answer sends no alert, nor does a set-up that `recover` does not support.
 *
 * @module
 */
import { missingFor } from "../../playbook/contract/missing_functions.ts";
import { provisionReason } from "../../classify/membership/provision.ts";
import { checkNetwork } from "../../engine/probes/data_and_network_checks.ts";
import { unresolvableAddress } from "../../engine/probes/dns_check.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation, voters } from "../../model/facts/observation.ts";
import type { Emergency, Readiness, ReadinessResult } from "../../model/problems/readiness.ts";
import type { Need } from "../../playbook/contract/plugin.ts";
import { verifies } from "../../playbook/standard/backup.ts";
import { memberNeeds, type ReadinessRun, spareNeeds, testOn } from "./node_tests.ts";
import {
  recoveryResults,
  repairResult,
  replaceResult,
  ruled,
  type Voter,
  writeResult,
} from "./rule_checks.ts";
import { imagine } from "../../classify/imagine.ts";

/**
 * Runs the readiness checks. Undefined unless all members are healthy, because during a failure the refusals of the
 * real changes show the obstacles. Node tests with a result in `passed` are not repeated, but the rules are always
 * evaluated.
 */
export async function checkReadiness(
  run: ReadinessRun,
  seen: Observation,
  passed: readonly ReadinessResult[] = [],
): Promise<Readiness | undefined> {
  const isHealthy = seen.state === "held" && seen.conflicts.length === 0 &&
    seen.members.every((m) => m.role === "observer" || (m.role === "voter" && m.health === "healthy"));
  if (!isHealthy) return undefined;
  const checkedMs = run.outside.clock.wall();
  const possible = possibleIn(run, seen);
  const input = imagine({ target: run.target, judge: run.service, seen, wallMs: checkedMs });
  const members = run.target.nodes.flatMap((node): readonly Voter[] => {
    const member = memberOn(seen, node.name);
    return member?.role === "voter" ? [{ member, node }] : [];
  });
  const passedOn = ({ name }: HostNode, id: string): ReadinessResult | undefined =>
    passed.find(({ node, check }) => node === name && check === id);
  const test = async (node: HostNode, needs: readonly Need[]): Promise<readonly ReadinessResult[]> => {
    const facts = seen.nodes[node.name];
    // Skip a node that is unreachable or has no root login, because the rules report it.
    if (!facts?.reached || facts.notRoot) return [];
    const wanted = needs.map((need) => ({ ...need, neededFor: need.neededFor.filter(possible) }))
      .filter(({ neededFor }) => neededFor.length > 0);
    const due = wanted.filter(({ id }) => passedOn(node, id) === undefined);
    const tested = await testOn(run, seen, node, due);
    return wanted.map((need) =>
      tested[due.indexOf(need)] ??
        {
          check: need.id,
          node: node.name,
          result: "ok",
          ...passedOn(node, need.id),
          neededFor: need.neededFor,
        }
    );
  };
  const ofMember = async (one: Voter): Promise<readonly ReadinessResult[]> => [
    ...[...repairResult(input, one), ...writeResult(input, one), ...recoveryResults(input, one)].filter((r) =>
      r.neededFor.some(possible)
    ),
    ...await test(one.node, memberNeeds(run, seen, one.member, one.node)),
  ];
  const ofSpare = async (spare: HostNode): Promise<readonly ReadinessResult[]> => [
    ...members.flatMap((one) => replaceResult(input, one, spare)),
    // A spare that still has to be provisioned is tested only afterwards.
    ...provisionReason(input, spare) !== undefined ? [] : [
      ...await pathsOf(run, seen, spare, passedOn(spare, "network")),
      ...await test(spare, spareNeeds(run, seen, spare)),
    ],
  ];
  const spares = possible("replace") ? freeSpares(run, seen) : [];
  const results = await Promise.all([...members.map(ofMember), ...spares.map(ofSpare)]);
  return { checkedMs, results: results.flat() };
}

const freeSpares = ({ target }: ReadinessRun, seen: Observation): readonly HostNode[] =>
  (target.spares ?? []).filter(({ name }) => memberOn(seen, name) === undefined);

/**
 * Returns a test of whether the config allows a kind of emergency work, because only those kinds are checked. A repair
 * or a replacement also needs a quorum without the failed member.
 */
function possibleIn(run: ReadinessRun, seen: Observation): (emergency: Emergency) => boolean {
  const { backups, service, target: { policy } } = run;
  const mayChange = policy.readOnly === undefined;
  const hasBackups = backups !== undefined && policy.backup !== false;
  const mayRepair = mayChange && voters(seen).length >= 3;
  const possible: Readonly<Record<Emergency, boolean>> = {
    backup: hasBackups,
    verify: hasBackups && verifies(backups.policy, seen, service),
    repair: mayRepair,
    replace: mayChange && freeSpares(run, seen).length > 0,
    recover: mayChange && missingFor("recover", service) === undefined,
    restore: mayChange && service.cannotRestore !== undefined,
  };
  return (emergency) => possible[emergency];
}

/**
 * Tests that the spare and the members resolve each other's names and reach each other's ports (S28). It opens no test
 * port.
 */
async function pathsOf(
  run: ReadinessRun,
  seen: Observation,
  spare: HostNode,
  passed: ReadinessResult | undefined,
): Promise<readonly ReadinessResult[]> {
  if (!seen.nodes[spare.name]?.reached) return [];
  if (passed !== undefined) return [passed];
  const refusal = await unresolvableAddress(run, { case: "add", node: spare }, seen) ??
    (await checkNetwork(run, seen, [spare], false)).refusal;
  return ruled(spare, "replace", refusal).map((one) => ({ ...one, check: "network" }));
}
