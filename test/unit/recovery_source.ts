/** Inputs for a plugin's `consequences`. */
import type { Asks, RecoverySource, Surveyed } from "quorate";

/** A disk whose log ends at term 2 and index 100, with the details that `read` finds in these outputs. */
export const surveyedWith = (read: (asks: Asks) => object, outputs: Record<string, string>): Surveyed => ({
  log: { term: 2n, index: 100n },
  answering: [],
  details: read(
    Object.fromEntries(Object.entries(outputs).map(([name, out]) => [name, { code: 0, out, err: "" }])),
  ),
});

/** A recovery from the disk of n1. */
export const recoveryFrom = (surveyed: RecoverySource["surveyed"]): RecoverySource =>
  ({ case: "recover", node: { name: "n1" }, surveyed }) as RecoverySource;
