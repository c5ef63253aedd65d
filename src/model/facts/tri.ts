/**
 * Three-valued truth (rule S24): a time-out, an unreachable node or an unreadable answer is `unknown`, and unknown is
 * never taken for false. The values are words, so that code has to compare them explicitly instead of writing `if
 * (fact)`.
 *
 * @module
 */

/** A fact: proven true, proven false, or not known. */
export type Tri = "yes" | "no" | "unknown";

/** Converts a boolean that is known. */
export const known = (value: boolean): Tri => (value ? "yes" : "no");

/** The opposite; unknown stays unknown. */
export const notTri = (value: Tri): Tri => value === "unknown" ? "unknown" : known(value === "no");

/** Three-valued "and": `no` if any value is `no`, otherwise `unknown` if any value is `unknown`, otherwise `yes`. */
export function allTri(values: readonly Tri[]): Tri {
  if (values.includes("no")) return "no";
  return values.includes("unknown") ? "unknown" : "yes";
}

/** Three-valued "or": `yes` if any value is `yes`, otherwise `unknown` if any value is `unknown`, otherwise `no`. */
export function anyTri(values: readonly Tri[]): Tri {
  if (values.includes("yes")) return "yes";
  return values.includes("unknown") ? "unknown" : "no";
}
