/**
 * The one short cause that a first screen shows for a cluster.
 *
 * @module
 */
import type { Diagnosis, Lead } from "../model/diagnosis.ts";
import type { Certainty, Problem } from "../model/problem.ts";
import { nothingStandsOut } from "./rates_text.ts";

/** A lead, with all nodes that have it. */
interface SharedLead extends Lead {
  readonly nodes: readonly string[];
}

const MOST_LEADS = 2;
const MOST_QUOTED_WORDS = 18;

/**
 * Why these nodes are unhealthy, in whole sentences. Without `nodes`, it considers all. A slow member counts in any case, because it
 * makes others fail. Undefined if nothing points to a cause, and nothing was measured.
 */
export function causeOf(diagnoses: readonly Diagnosis[], nodes: readonly string[] = []): Problem | undefined {
  const own = diagnoses.filter(({ node }) => nodes.length === 0 || nodes.includes(node));
  const lead = causeInLeads(sharedLeads(own));
  const known = [
    ...slowCauses(own, "direct"),
    ...lead === undefined || lead.certainty === "unknown" ? [] : [lead],
    ...slowCauses(diagnoses.filter((one) => !own.includes(one)), "direct"),
  ];
  if (known.length > 0) return joined(known);

  const rates = own.find((one) => one.rates !== undefined)?.rates;
  if (rates === undefined) return lead;
  const weak = slowCauses(diagnoses, "indirect");
  if (weak.length > 0) return joined([lead ?? UNKNOWN, ...weak]);
  return joined([lead ?? UNKNOWN, { evidence: nothingStandsOut(rates) }]);
}

const UNKNOWN: Problem = { certainty: "unknown", evidence: "Unknown." };

function joined(causes: readonly Problem[]): Problem {
  const shown = causes.slice(0, MOST_LEADS);
  return {
    ...shown[0],
    nodes: [...new Set(shown.flatMap(({ nodes = [] }) => nodes))],
    evidence: shown.map(({ evidence }) => evidence).join(" "),
  };
}

/** The first bottleneck of each member, if it is of this kind. */
const slowCauses = (diagnoses: readonly Diagnosis[], kind: "direct" | "indirect"): readonly Problem[] =>
  diagnoses.flatMap(({ node, rates }): readonly Problem[] => {
    const first = rates?.bottlenecks[0];
    if (first === undefined || (first.isIndirect ? "indirect" : "direct") !== kind) return [];
    const guess = `${first.isIndirect ? "Possibly" : "Probably"} ${first.subject}`;
    const evidence = `${guess}: over ${rates?.seconds} s, ${first.evidence}.`;
    return [{ nodes: [node], certainty: "probable", evidence }];
  });

function causeInLeads(leads: readonly SharedLead[]): Problem | undefined {
  // A running member also logs errors about the faults of the others, so its log counts only if nothing else is known.
  const telling = leads.filter((lead) => certaintyOf(lead) !== "unknown");
  const shown = telling.length > 0 ? telling.slice(0, MOST_LEADS) : leads.slice(0, 1);
  const [first] = shown;
  if (first === undefined) return undefined;
  return {
    nodes: shown.flatMap((lead) => lead.nodes),
    certainty: certaintyOf(first),
    evidence: shown.map(sentencesOf).join(" "),
  };
}

/** Those with a suspect come first. */
function sharedLeads(diagnoses: readonly Diagnosis[]): readonly SharedLead[] {
  const leads = diagnoses.flatMap(({ node, lead }) => lead === undefined ? [] : [{ node, ...lead }]);
  const groups = Map.groupBy(
    leads,
    (lead) => lead.suspect ?? lead.state ?? `${lead.changedSinceExit} ${lead.error}`,
  );
  return [...groups.values()].map((same): SharedLead => {
    const best = same.find(({ isFatal }) => isFatal) ?? same[0];
    return { ...best, nodes: same.map(({ node }) => node) };
  }).toSorted((a, b) => Number(b.suspect !== undefined) - Number(a.suspect !== undefined));
}

function certaintyOf({ suspect, state, isFatal }: Lead): Certainty {
  if (suspect !== undefined) return "probable";
  return state !== undefined || isFatal ? "proven" : "unknown";
}

function sentencesOf(lead: SharedLead): string {
  const { suspect, state, error, isFatal } = lead;
  const nodes = lead.nodes.join(", ");
  const fatalError = isFatal ? ` Error: ${quoted(error)}.` : "";
  if (suspect !== undefined) {
    const guess = lead.namesNodes ? `Probably: ${suspect}.` : `Probably on ${nodes}: ${suspect}.`;
    return guess + fatalError;
  }
  if (lead.changedSinceExit !== undefined) {
    const former = error === undefined ? "" : ` with ${quoted(error)}`;
    return `Unknown. On ${nodes}, ${lead.changedSinceExit} has changed since the service failed${former}.`;
  }
  if (state !== undefined) return `On ${nodes}, ${state}.${fatalError}`;
  if (isFatal) return `Error on ${nodes}: ${quoted(error)}.`;
  return `Unknown. Logged on ${nodes}: ${quoted(error)}.`;
}

/** The end of a long error stays, because it usually names the cause. */
function quoted(error = ""): string {
  const words = error.replace(/\.$/, "").split(" ");
  const half = MOST_QUOTED_WORDS / 2;
  if (words.length <= MOST_QUOTED_WORDS + 2) return `"${words.join(" ")}"`;
  return `"${[...words.slice(0, half), "…", ...words.slice(-half)].join(" ")}"`;
}
