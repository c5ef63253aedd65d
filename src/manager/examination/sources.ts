/**
 * The table of the sources of evidence. All that are due start at once, and each runs once. None changes a node.
 *
 * @module
 */
import { openSentRecord } from "../../alerts/sent_record.ts";
import { dependsOnDisks, isDown } from "../../classify/assessment/assess.ts";
import { bestOrder, dataSources, mayBackupBeNewest } from "../../classify/no_quorum/data_sources.ts";
import { pluginNotices } from "../../engine/probes/diagnostics.ts";
import { findOtherQuorum } from "../../engine/probes/other_quorums.ts";
import { uptimesOf } from "../../engine/probes/uptimes.ts";
import { survey } from "../../engine/recovery/recovery_proposal.ts";
import { keyStoreNotices } from "../../features/diagnosis/key_stores.ts";
import { testRequirements } from "../../features/diagnosis/requirements/mod.ts";
import { ratesOf, ratesOnSymptom } from "../../features/diagnosis/slow.ts";
import { EXPLAIN_LIMIT_MS, inTime, LIMIT_MS } from "../../features/diagnosis/time_limit.ts";
import { diagnosesOf, unhealthyNodes } from "../../features/diagnosis/unhealthy.ts";
import { testHosts } from "../../features/audit/host_tests.ts";
import { checkReadiness } from "../../features/readiness/readiness.ts";
import { isAdopted, showsNoQuorum } from "../../model/facts/observation.ts";
import { protectionsOf } from "../protections.ts";
import type { Detail, Evidence, ExaminationDepth, Inquiry } from "./evidence.ts";
import { lastRunsOf } from "./last_runs.ts";
import { obstaclesTo } from "./obstacles.ts";
import { stampsOf } from "../../features/readiness/job.ts";
import { readReadiness, stillPassed } from "../../features/readiness/record.ts";

/**
 * A source that can change the assessment has the least `depth` at which it is due, so that reports of one depth agree.
 * A source that only fills a table is due if the command shows that `detail`.
 */
export type EvidenceSource<Result> =
  & ({ readonly depth: ExaminationDepth } | { readonly detail: Detail })
  & { gather(inquiry: Inquiry): Promise<Result> | undefined };

export const SOURCES: { readonly [Name in keyof Evidence]: EvidenceSource<Evidence[Name]> } = {
  obstacles: { depth: "check", gather: obstaclesTo },

  protections: { depth: "causes", gather: protections },
  secondQuorum: {
    depth: "causes",
    // Before the adoption, the search and the check itself refuse a second quorum (S3).
    gather: ({ run, seen, dir }) =>
      dir !== undefined && isAdopted(seen) ? findOtherQuorum(run, seen) : undefined,
  },
  diagnoses: { depth: "causes", gather: diagnoses },
  requirements: {
    depth: "causes",
    async gather({ run, checked, isShown }) {
      const { seen, tested } = await checked;
      return await testRequirements(run, seen, { known: tested, allPaths: isShown("paths") });
    },
  },
  rates: {
    depth: "causes",
    gather({ run, seen, nodes = [], isThorough, reaches }) {
      if (!isThorough) return ratesOnSymptom(run, seen, { asksHosts: reaches("report") });
      return nodes.some(({ name }) => seen.nodes[name]?.process === "yes") ? ratesOf(run, seen) : undefined;
    },
  },

  lastRuns: { depth: "report", gather: lastRunsOf },
  pluginNotices: { depth: "report", gather: ({ run, seen }) => pluginNotices(run, seen) },
  keyStores: { depth: "report", gather: ({ run, seen }) => keyStoreNotices(run, seen) },

  disks: { depth: "causes", gather: disks },

  uptimes: { detail: "uptimes", gather: ({ run, seen }) => uptimesOf(run, seen) },
  readiness: { detail: "readiness", gather: readiness },
  hosts: { detail: "hosts", gather: ({ run, seen }) => testHosts(run, seen) },
  unsent: {
    detail: "unsent",
    gather: async ({ run, clusterDir }) =>
      clusterDir === undefined ? [] : (await openSentRecord(clusterDir, run.service.name)).record.unsent,
  },
};

/** Every report needs the ownership, because an open decision between a copy and its original is the first problem. */
async function protections({ run, dir, machine, checked, isShown, need }: Inquiry) {
  if (dir === undefined) return undefined;
  const sources = { dir, machine, seen: (await checked).seen, readiness: await need("readiness") };
  return await protectionsOf(run, sources, isShown("protections") ? undefined : "ownership");
}

async function diagnoses({ run, dir, clusterDir, checked, nodes, isThorough }: Inquiry) {
  const { seen } = await checked;
  // In the outage of a cluster without a config, no latch shows which hosts are members.
  const suspects = dir === undefined && showsNoQuorum(seen)
    ? run.target.desired.filter(({ name }) => seen.nodes[name]?.reached)
    : unhealthyNodes(run, seen);
  return await diagnosesOf(
    run,
    seen,
    clusterDir,
    nodes ?? suspects,
    isThorough ? EXPLAIN_LIMIT_MS : LIMIT_MS,
  );
}

/**
 * Reading the disks may take minutes. A report that is not deep reads them only if a backup may be newer than all of
 * them. Runs repeat and send the alert, so they also need a sign of that, and wait only briefly.
 */
async function disks({ run, checked, isShown, reaches }: Inquiry) {
  const { input, verdict, seen } = await checked;
  if (!reaches("deep") && !mayBackupBeNewest(input)) return undefined;
  const isNeeded = isDown(input) && (isShown("copies") || dependsOnDisks(input, verdict));
  if (!isNeeded) return undefined;
  if (reaches("report")) return await survey(run, seen);
  return bestOrder(dataSources(input)) === "mayBeOlder"
    ? await inTime(survey(run, seen), LIMIT_MS)
    : undefined;
}

/** The tests on the nodes start at once. The rules then judge their results with those of the network test. */
async function readiness({ run, seen, checked, clusterDir, reusesTestsOf: version }: Inquiry) {
  const passed = clusterDir === undefined || version === undefined ? [] : stillPassed(
    readReadiness(clusterDir, run.service.name),
    stampsOf(run, new Map(Object.entries(seen.nodes)), version),
    run.outside.clock.wall(),
  );
  const tested = await checkReadiness(run, seen, passed);
  return tested && await checkReadiness(run, (await checked).seen, tested.results);
}
