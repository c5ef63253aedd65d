/**
 * Whether a difference can be named as the cause of a member's fault.
 *
 * Hosts differ in many harmless ways. So a difference is named only if it is an evident fault, such as a full disk, or
 * if an error refers to it. A value that a healthy peer has started with is never the cause.
 *
 * @module
 */
import { type Fact, MISSING } from "./fact.ts";

const IN_USE = /in use|\block|\bbind|\bbusy/i;
/** The minimum length of a name or value that is searched for in an error. A shorter one would match by chance. */
const SHORTEST_TERM = 4;

/** Whether a fact is a fault in itself, or the member's errors refer to it. A mere difference explains nothing. */
export function mayExplain(fact: Fact, errors: string): boolean {
  if (fact.isAbnormal || fact.abnormalIf?.test(errors)) return true;
  if (fact.topic === "holder") return IN_USE.test(errors);
  const logged = ` ${wordsIn(errors)} `;
  return termsOf(fact).map(wordsIn).some((term) =>
    term.length >= SHORTEST_TERM && logged.includes(` ${term} `)
  );
}

/**
 * The terms by which an error may refer to a fact. For example, it may call the variable ETCD_DATA_DIR `--data-dir`, or
 * only quote its value or its file.
 */
function termsOf({ name, value, path = "", source = "" }: Fact): readonly string[] {
  const isCommonWord = [MISSING, "true", "false"].includes(value);
  return [withoutPrefix(name), path, source, isCommonWord ? "" : value];
}

const withoutPrefix = (name: string): string => name.replace(/^(-D|[A-Z]+_(?=\w+_))/, "");

/**
 * Whether an error has the name of a setting, a flag or class from its value, or its quoted number. A name of one plain word would
 * match by chance.
 */
export function isNamedByError(name: string, value: string, error: string): boolean {
  const identifiers = (error.match(/[\w.-]+/g) ?? []).map(wordsIn);
  const isCompound = (term: string): boolean => /\w[._-][a-z]/i.test(term) || /[a-z][A-Z]/.test(term);
  const flags = value.match(/(?<=(^| )-(-|XX:[+-]))[\w-]+/g) ?? [];
  const classes = value.match(/^[a-z][\w.]*\.[A-Z]\w*$/) ?? [];
  const terms = [name, withoutPrefix(name), ...classes, ...flags].filter(isCompound);
  return terms.some((term) => identifiers.includes(wordsIn(term))) ||
    (/^\d+[a-z]+$/i.test(value) && error.includes(`"${value}"`));
}

const wordsIn = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]+/g, " ").trim();
