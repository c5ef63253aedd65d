/**
 * The examination behind a status page that reloads.
 *
 * @module
 */
import { checkForReport } from "../../engine/decision/report_check.ts";
import { readReadiness } from "../../features/readiness/record.ts";
import type { Composition } from "../compose.ts";
import type { Detail } from "./evidence.ts";
import { asRunSeesIt, type Examination, examineAgain } from "./examine.ts";

/** The page reuses the tests that start programs on the hosts for this long. It shows the stored readiness results. */
const HOST_TESTS_MS = 600_000;

export async function examineForPage(
  run: Composition,
  dir: string,
  shows: readonly Detail[],
): Promise<Examination> {
  const checked = await checkForReport(asRunSeesIt(run));
  const { members, nodes } = checked.seen;
  const known = { readiness: readReadiness(run.stateDir ?? dir, run.service.name) };
  return await examineAgain(
    run,
    { depth: "report", shows, dir, checked, known },
    {
      sources: ["hosts", "keyStores"],
      limitMs: HOST_TESTS_MS,
      stamp: [
        run.target.policy,
        members.map(({ node = "", role }) => [node, role, nodes[node]?.unit, nodes[node]?.latch]),
      ],
    },
  );
}
