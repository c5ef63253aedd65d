/**
 * Whether a difference can be named as the cause of a member's fault.
 *
 * @module
 */
import { type Fact, INSTALLED_VERSION, MISSING } from "./fact.ts";

/** These unit settings act only after the process has ended. */
const AFTER_EXIT = /^(Restart|OnFailure|OnSuccess)/;
const IN_USE = /in use|\block|\bbind|\bbusy/i;
/** A shorter name or value would match by chance. */
const SHORTEST_TERM = 4;

/** `fatalErrors`: what a failed member has logged. If there is any, it must point to the difference. */
export function mayExplain(topic: string, fact: Fact | undefined, fatalErrors: string | undefined): boolean {
  if (topic === "unit" && AFTER_EXIT.test(fact?.name ?? "")) return false;
  if (fatalErrors === undefined) return true;
  // An abnormal fact is a fault in itself, and another version can cause any error.
  if (fact?.isAbnormal || topic === "version" || fact?.name === INSTALLED_VERSION) return true;
  if (fact === undefined) return false;
  if (topic === "holder") return IN_USE.test(fatalErrors);
  if (fact.abnormalIf?.test(fatalErrors)) return true;
  const logged = ` ${wordsIn(fatalErrors)} `;
  return termsOf(fact).map(wordsIn).some((term) =>
    term.length >= SHORTEST_TERM && logged.includes(` ${term} `)
  );
}

/** An error may name the variable ETCD_DATA_DIR as `--data-dir`, or only quote its value or its file. */
function termsOf({ name, value, path = "", source = "" }: Fact): readonly string[] {
  const withoutPrefix = name.replace(/^(-D|[A-Z]+_(?=\w+_))/, "");
  const isCommonWord = [MISSING, "true", "false"].includes(value);
  return [withoutPrefix, path, source, isCommonWord ? "" : value];
}

const wordsIn = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]+/g, " ").trim();
