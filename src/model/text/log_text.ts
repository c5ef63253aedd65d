/**
 * Shortens what a service has logged without changing its meaning.
 *
 * @module
 */

export const OMISSION = "[…]";
/** The maximum length of a single sentence. In practice, only a dump of an object is longer. */
const LONGEST_SENTENCE = 700;

export const sentencesOf = (text: string): readonly string[] => text.split(/(?<=[.!?]) (?=[A-Z])/);

/**
 * The first sentences of a text, as many as fit into `length` characters, and at least one. A cut within a sentence could separate
 * advice from its condition.
 */
export function wholeSentences(text: string, length: number): string {
  if (text.length <= length) return text;
  const [first = "", ...others] = sentencesOf(text);
  // Keep both ends of an overlong sentence, because the end of a chain of errors names the cause.
  const half = LONGEST_SENTENCE / 2;
  let kept = first.length <= LONGEST_SENTENCE
    ? first
    : `${first.slice(0, half)} ${OMISSION} ${first.slice(-half)}`;
  for (const sentence of others) {
    if (kept.length + 1 + sentence.length > length) return `${kept} ${OMISSION}`;
    kept += ` ${sentence}`;
  }
  return kept;
}

/** Normalizes a log line, so that lines which differ only in numbers and in these host names become equal. */
export function shapeOf(text: string, hostNames: readonly string[] = []): string {
  const longestFirst = hostNames.toSorted((a, b) => b.length - a.length).map((name) => RegExp.escape(name));
  const neutral = hostNames.length === 0
    ? text
    : text.replaceAll(new RegExp(`\\b(${longestFirst.join("|")})\\b`, "g"), "0");
  return neutral.replaceAll(/[0-9a-f]*\d[0-9a-f]*/g, "0");
}
