/**
 * The one short cause that a first screen shows for a cluster.
 *
 * @module
 */
import type { Diagnosis, Lead } from "../model/diagnosis.ts";
import type { Certainty, Problem } from "../model/problem.ts";

/** A lead, with all nodes that have it. */
interface SharedLead extends Lead {
  readonly nodes: readonly string[];
}

const MOST_LEADS = 2;
const MOST_QUOTED_WORDS = 18;

/** Why these nodes are unhealthy, in whole sentences. Without `nodes`, it considers all. Undefined if nothing points to a cause. */
export function causeOf(diagnoses: readonly Diagnosis[], nodes: readonly string[] = []): Problem | undefined {
  const leads = sharedLeads(diagnoses.filter(({ node }) => nodes.length === 0 || nodes.includes(node)));
  // A running member also logs errors about the faults of the others, so its log counts only if nothing else is known.
  const telling = leads.filter((lead) => certaintyOf(lead) !== "unknown");
  const shown = telling.length > 0 ? telling.slice(0, MOST_LEADS) : leads.slice(0, 1);
  const [first] = shown;
  if (first === undefined) return undefined;
  return {
    nodes: shown.flatMap((lead) => lead.nodes),
    certainty: certaintyOf(first),
    evidence: shown.map((lead) => sentencesOf(lead, shown.length === 1)).join(" "),
  };
}

/** Those with a suspect come first. */
function sharedLeads(diagnoses: readonly Diagnosis[]): readonly SharedLead[] {
  const leads = diagnoses.flatMap(({ node, lead }) => lead === undefined ? [] : [{ node, ...lead }]);
  const groups = Map.groupBy(leads, (lead) => lead.suspect ?? lead.state ?? lead.error);
  return [...groups.values()].map((same): SharedLead => {
    const best = same.find(({ isFatal }) => isFatal) ?? same[0];
    return { ...best, nodes: same.map(({ node }) => node) };
  }).toSorted((a, b) => Number(b.suspect !== undefined) - Number(a.suspect !== undefined));
}

function certaintyOf({ suspect, state, isFatal }: Lead): Certainty {
  if (suspect !== undefined) return "probable";
  return state !== undefined || isFatal ? "proven" : "unknown";
}

function sentencesOf(lead: SharedLead, hasRoomForError: boolean): string {
  const { suspect, state, error, isFatal } = lead, nodes = lead.nodes.join(", ");
  if (suspect !== undefined) {
    const guess = lead.namesNodes ? `Probably: ${suspect}.` : `Probably on ${nodes}: ${suspect}.`;
    return hasRoomForError && isFatal ? `${guess} Error: ${quoted(error)}.` : guess;
  }
  if (state !== undefined) return `On ${nodes}, ${state}.`;
  if (isFatal) return `Error on ${nodes}: ${quoted(error)}.`;
  return `Unknown. Logged on ${nodes}: ${quoted(error)}.`;
}

/** The end of a long error stays, because it usually names the cause. */
function quoted(error = ""): string {
  const words = error.replace(/\.$/, "").split(" "), half = MOST_QUOTED_WORDS / 2;
  if (words.length <= MOST_QUOTED_WORDS + 2) return `"${words.join(" ")}"`;
  return `"${[...words.slice(0, half), "…", ...words.slice(-half)].join(" ")}"`;
}
