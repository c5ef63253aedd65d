/**
 * Decides whether a host may be used for a check that destroys data. Quorate's own search and the plugin must both find nothing.
 * Either may be unable to tell, and that is a reason to refuse.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Asked } from "../../playbook/contract/plugin.ts";

/** Parses the output of `empty_objections` into the reasons why the host must not be used, each as a clause. */
export function searchObjections(search: Asked | undefined): readonly string[] {
  if (search === undefined) return ["the search for data gave no answer"];
  const found = search.out.split("\n").filter((line) => line !== "");
  if (search.code === 0) return found;
  return [...found, `the search for data failed: ${search.err.trim() || `exit code ${search.code}`}`];
}

/** The reasons that the plugin's own check gives against using a host. It is asked after Quorate's search has found nothing. */
export function pluginObjections({ reached, trouble, missing, data, process }: NodeFacts): readonly string[] {
  if (!reached) return [`the plugin's check failed: ${trouble?.detail ?? "no answer"}`];
  if (missing.length > 0) return [`install ${missing.join(", ")} first`];
  if (data.state !== "empty") {
    return [
      `the data directory has no files, but the plugin's check reports its data as ${data.state}${
        data.why ? `: ${data.why}` : ""
      }`,
    ];
  }
  return process === "no" ? [] : ["a process of the service may be running"];
}

/** Why the remains of an interrupted check must stay: someone has put another cluster there since. */
export function remainsObjections({ latch, data }: NodeFacts): readonly string[] {
  if (typeof latch === "string" || typeof data.identity === "string") return [];
  const { clusterId } = data.identity;
  if (clusterId === latch.clusterId || latch.former?.includes(clusterId)) return [];
  return [`its data is of cluster ${clusterId}, but the check created cluster ${latch.clusterId}`];
}
