/**
 * Finds commands into which JavaScript has written `undefined` or `[object Object]`. That happens when an author builds a plain
 * string from a value that is missing, or from an object.
 *
 * @module
 */
import type { AuthoringFinding } from "./finding.ts";
import type { Script } from "./scripts.ts";

const OBJECT = /\[object [A-Z]\w*\]/g;
const UNDEFINED = /(?<![A-Za-z0-9])undefined(?![A-Za-z0-9])/;

/** The words of shell text or of source text. Quotes are dropped, because they differ between the two. */
const wordsOf = (text: string): readonly string[] =>
  text.replaceAll("${", "").replaceAll(/['"`\\{}]/g, "").split(/\s+/).filter((word) => word !== "");

/** The word with `undefined`, unless the author has written it beside one of the same neighbours, as in `grep -q undefined`. */
function wordWithUndefined(script: string, source: string): string | undefined {
  const words = wordsOf(script);
  return words.find((word, index) => {
    if (!UNDEFINED.test(word)) return false;
    const neighbours = [words.slice(Math.max(0, index - 1), index + 1), words.slice(index, index + 2)];
    return !neighbours.some((pair) => pair.length === 2 && source.includes(pair.join(" ")));
  });
}

/** `sources` has the text of each of the author's files. */
export function missingValues(
  scripts: readonly Script[],
  sources: readonly string[],
): readonly AuthoringFinding[] {
  const source = wordsOf(sources.join("\n")).join(" ");
  const findings = scripts.flatMap(({ name, text }): readonly AuthoringFinding[] => {
    const near = [name.replace(/^the step /, "")];
    const object = text.match(OBJECT)?.find((found) => !source.includes(found));
    if (object !== undefined) {
      const message = `${name} contains ${object}, because an object was converted to a string`;
      return [{ severity: "error", message, hint: "use a field of that object, such as f.node.name", near }];
    }
    const word = wordWithUndefined(text, source);
    if (word === undefined) return [];
    return [{
      severity: "error",
      message: `${name} contains \`${word}\`, because a value is missing with the sample members`,
      hint:
        "check the name of the field. If it may be missing, as f.node is for a removed host, handle that case",
      near,
    }];
  });
  // A step repeats for each node.
  return [...new Map(findings.map((finding) => [finding.near?.[0], finding])).values()];
}
