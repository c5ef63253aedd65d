/**
 * Advice for a new node of a cluster whose members share one certificate.
 *
 * @module
 */
import { type AdviceText, advise, memberOn, type Observation } from "quorate";
import { detailsOf } from "../details.ts";

/**
 * Returns the advice, or undefined if each member has its own certificate, in which case Quorate may issue
 * them.
 */
export function sharedAdvice(seen: Observation): AdviceText | undefined {
  const ids = Object.values(seen.nodes).filter(({ node }) => memberOn(seen, node) !== undefined)
    .flatMap((facts) => [...new Set(Object.values(detailsOf(facts).certificateIds ?? {}))]);
  return new Set(ids).size === ids.length ? undefined : advise(
    { note: "the members share one certificate" },
    ":",
    { renew: "it", with: "the tool that copies it", soThat: "it also names this node" },
    ".",
    { note: "that tool would overwrite a certificate from options.tls.issue" },
  );
}
