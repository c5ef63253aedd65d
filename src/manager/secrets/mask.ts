/**
 * Removes known secrets from the output of a command.
 *
 * @module
 */
import { HIDDEN_VALUE } from "../../model/text/secret.ts";
import { hasNumericEscape, unescaped } from "./escapes.ts";

/** Shorter lines of a multi-line secret, such as a brace in JSON, reveal nothing and are not masked. */
const SHORTEST_LINE = 4;

/** Returns a function that replaces these values in a text. */
export function maskOf(values: readonly string[]): (text: string) => string {
  // One secret may be a part of another, so the longer one comes first.
  const forms = values.flatMap(formsOf).filter((form) => form !== "")
    .sort((first, second) => second.length - first.length);
  const unescapedForms = values.flatMap(partsOf).map((part) => unescaped(part).bytes)
    .filter((bytes) => bytes.length >= SHORTEST_LINE);
  return (text) => masked(maskedEscapes(text, unescapedForms), [...new Set(forms)]);
}

function masked(text: string, forms: readonly string[]): string {
  const found = forms.filter((form) => text.includes(form));
  const [longest, ...others] = found;
  return longest === undefined
    ? text
    : text.split(longest).map((part) => masked(part, others)).join(HIDDEN_VALUE);
}

/**
 * Masks the secrets that appear in escaped form. Tools differ in which characters they escape, so it searches the
 * unescaped text.
 */
function maskedEscapes(text: string, secrets: readonly string[]): string {
  if (!hasNumericEscape(text)) return text;
  const { bytes, starts, ends } = unescaped(text);
  const spans: { readonly start: number; readonly end: number }[] = [];
  for (const secret of secrets) {
    for (let at = bytes.indexOf(secret); at >= 0; at = bytes.indexOf(secret, at + secret.length)) {
      spans.push({ start: starts[at] ?? 0, end: ends[at + secret.length - 1] ?? text.length });
    }
  }
  let result = "";
  let position = 0;
  for (const { start, end } of spans.toSorted((first, second) => first.start - second.start)) {
    if (start >= position) result += text.slice(position, start) + HIDDEN_VALUE;
    position = Math.max(position, end);
  }
  return result + text.slice(position);
}

/** The whole value, and each of its lines. */
const partsOf = (value: string): readonly string[] => [
  value.trim(),
  ...value.split("\n").map((line) => line.trim()).filter((line) => line.length >= SHORTEST_LINE),
];

/** The forms in which a tool may print a value: whole, line by line, in JSON, in a URL, or in a shell trace. */
const formsOf = (value: string): readonly string[] => [
  ...partsOf(value),
  JSON.stringify(value).slice(1, -1),
  encodeURIComponent(value),
  value.replaceAll("'", "'\\''"),
];
