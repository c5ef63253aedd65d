/**
 * Audits the services of a config, for `audit` and for the status page.
 *
 * @module
 */
import { resolve } from "node:path";
import { auditOf, withPresentState } from "../features/audit/audit.ts";
import { testHosts } from "../features/audit/host_tests.ts";
import { managementOf } from "../features/audit/management.ts";
import { examine, reassess } from "../features/audit/examine.ts";
import type { Invocation } from "../report/next_action.ts";
import { findOtherQuorum } from "../engine/facts/other_quorums.ts";
import { checkForReport } from "../engine/report_check.ts";
import type { Composition } from "../manager/compose.ts";
import { here } from "../manager/local_exec.ts";
import type { Audit } from "../model/audit.ts";
import type { Notice } from "../model/node.ts";
import { isAdopted, type Observation } from "../model/observation.ts";
import type { CheckResult } from "../model/plan.ts";
import { asRunSeesIt, asScheduled } from "../manager/scheduled_runs.ts";
import { protectionsOf } from "../manager/protections.ts";
import { newestSnapshot } from "../features/backup/newest_snapshot.ts";
import { resultsIn } from "../features/readiness/protection.ts";
import { installedFor, localMachine } from "../features/schedule/protection.ts";
import { checkReadiness } from "../features/readiness/readiness.ts";
import type { StatusResult } from "../features/status/many_services.ts";

/** Whether the installed `watch` of this config has `--listen`. */
const listens = ({ configPath }: Composition): boolean =>
  "listen" in (installedFor(resolve(configPath), localMachine(here))?.asked ?? {});

/** Checks the services, and audits them. `dir` is the state directory. */
export function auditAll(
  runs: readonly Composition[],
  dir: string,
  invocation: Invocation,
  listsCopies: boolean,
): Promise<readonly Audit[]> {
  const machine = localMachine(here);
  return Promise.all(runs.map(async (run) => {
    const checked = await withOtherQuorum(run, await checkForReport(asRunSeesIt(run)));
    const { seen } = checked;
    const [readiness, hosts] = await Promise.all([checkReadiness(run, seen), testHosts(run, seen)]);
    const protections = await protectionsOf(run, { dir, seen, readiness, machine });
    const management = managementOf(run, protections, dir, listens(run));
    const snapshot = seen.state === "held" ? undefined : await newestSnapshot(run);
    const audit = auditOf({ run, checked, readiness, hosts, management }, checked.verdict);
    return withPresentState(
      audit,
      await examine(run, await asScheduled(run, checked, dir, machine), {
        dir: run.stateDir ?? dir,
        snapshot,
        listsCopies,
      }),
      invocation,
    );
  }));
}

/** Warns of a second quorum beside a cluster that is already adopted. Before the adoption, the check itself refuses (S3). */
async function withOtherQuorum(run: Composition, checked: CheckResult): Promise<CheckResult> {
  const { seen } = checked;
  const split = isAdopted(seen) ? await findOtherQuorum(run, seen) : undefined;
  if (split === undefined) return checked;
  const notice: Notice = {
    code: "identity",
    certainty: "proven",
    text: `${split.evidence}. To fix that, ${split.unblock}`,
  };
  const warned = { ...checked, seen: { ...seen, notices: [notice, ...seen.notices ?? []] } };
  return { ...warned, assessment: reassess(run, warned) };
}

/**
 * How long the results of the host tests are reused for a page that reloads, because the tests start programs on the
 * hosts.
 */
const HOST_TESTS_MS = 600_000;

interface Tested {
  readonly stamp: string;
  readonly atMs: number;
  readonly hosts: ReturnType<typeof testHosts>;
}

/** Audits services from the checks that the status page has made anyway. It keeps the tests of the hosts between pages. */
export class PageAudits {
  readonly #tested = new Map<string, Tested>();

  /** `isServed` is true if `watch --listen` serves the page, and so also the metrics. */
  constructor(readonly dir: string, readonly isServed: boolean) {}

  /** Audits the services. `results` must be in the order of `runs`. */
  async of(runs: readonly Composition[], results: readonly StatusResult[]): Promise<readonly Audit[]> {
    const { dir } = this;
    const audits = await Promise.all(runs.map(async (run, at) => {
      const result = results[at];
      if (result === undefined || "failed" in result) return [];
      const {
        seen,
        assessment: { verdict },
        memory = { attempts: {} },
        wallMs = Date.now(),
        protections = [],
      } = result;
      return [auditOf({
        run,
        checked: { seen, memory, wallMs },
        readiness: resultsIn({ dir, seen, readiness: result.readiness }),
        hosts: await this.#hosts(run, seen),
        management: managementOf(run, protections, dir, this.isServed || listens(run)),
      }, verdict)];
    }));
    return audits.flat();
  }

  #hosts(run: Composition, seen: Observation): Tested["hosts"] {
    const { members, nodes, service } = seen;
    const atMs = run.outside.clock.now();
    const last = this.#tested.get(service);
    const stamp = JSON.stringify([
      run.target.policy,
      members.map(({ node = "", role }) => [node, role, nodes[node]?.unit, nodes[node]?.latch]),
    ]);
    if (last?.stamp === stamp && atMs - last.atMs < HOST_TESTS_MS) return last.hosts;
    const hosts = testHosts(run, seen);
    this.#tested.set(service, { stamp, atMs, hosts });
    return hosts;
  }
}
