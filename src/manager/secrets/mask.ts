/**
 * Removes known secrets from the output of a command.
 *
 * @module
 */
import { HIDDEN_VALUE } from "../../model/secret.ts";

/** Shorter lines of a multi-line secret, such as a brace in JSON, reveal nothing and are not masked. */
const SHORTEST_LINE = 4;

/** Returns a function that replaces these values in a text. */
export function maskOf(values: readonly string[]): (text: string) => string {
  // One secret may be a part of another, so the longer one comes first.
  const forms = values.flatMap(formsOf).filter((form) => form !== "")
    .sort((first, second) => second.length - first.length);
  return (text) => masked(text, [...new Set(forms)]);
}

function masked(text: string, forms: readonly string[]): string {
  const found = forms.filter((form) => text.includes(form));
  const [longest, ...others] = found;
  return longest === undefined
    ? text
    : text.split(longest).map((part) => masked(part, others)).join(HIDDEN_VALUE);
}

/** The forms in which a tool may print a value: whole, line by line, in JSON, in a URL, or in a shell trace. */
const formsOf = (value: string): readonly string[] => [
  value.trim(),
  ...value.split("\n").map((line) => line.trim()).filter((line) => line.length >= SHORTEST_LINE),
  JSON.stringify(value).slice(1, -1),
  encodeURIComponent(value),
  value.replaceAll("'", "'\\''"),
];
