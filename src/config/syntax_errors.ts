/**
 * Explains a YAML syntax error. One mistake causes many parser errors, often far from the mistake. So only the first error
 * is reported, at its cause.
 *
 * @module
 */
import { type Document, isCollection, isScalar, type YAMLError } from "yaml";
import { firstInvisible, pastedHint } from "./pasted_characters.ts";
import type { Said } from "./config.ts";
import { nodesOf } from "./parse_yaml.ts";

interface Mistake {
  /** The start and end offsets in the text. */
  readonly range: readonly [number, number];
  readonly said: Said;
}

/** The first mistake in a file that could not be parsed. */
export function firstMistake(text: string, doc: Document.Parsed): Mistake {
  const [error = doc.errors[0]] = doc.errors.toSorted((a, b) => a.pos[0] - b.pos[0]);
  if (error === undefined) return { range: [0, 0], said: { message: "the file cannot be read" } };
  const [from] = error.pos;
  const end = text.indexOf("\n", from);
  const line = text.slice(text.lastIndexOf("\n", from - 1) + 1, end < 0 ? text.length : end);
  const invisible = firstInvisible(text);
  if (invisible !== undefined && invisible.at <= (end < 0 ? text.length : end)) {
    const said = {
      message: `there is an invisible character (${invisible.code})`,
      expected: "a space, or nothing",
    };
    return { range: [invisible.at, invisible.at + 1], said };
  }
  const open = error.code === "MISSING_CHAR" || error.code === "BAD_INDENT" ? opening(doc, from) : undefined;
  if (open !== undefined) {
    return {
      range: [open, open + 1],
      said: { message: `this ${text[open]} is not closed`, expected: CLOSES[text[open] ?? ""] },
    };
  }
  const isUnexpected = error.code === "UNEXPECTED_TOKEN" || error.code === "BAD_INDENT";
  const words = isUnexpected ? wordsBefore(doc, text, from) : undefined;
  if (words !== undefined) {
    return { range: words, said: { message: "this line is not a setting", expected: SETTING } };
  }
  const said = describeError(error, text.slice(from, error.pos[1]), line);
  return { range: error.pos, said: { ...said, hint: pastedHint(line) ?? said.hint } };
}

const CLOSES: Readonly<Record<string, string>> = { "{": "}", "[": "]", '"': '"', "'": "'" };

/** The offset of the quote or bracket that is still open at `at`. */
function opening(doc: Document.Parsed, at: number): number | undefined {
  let found: number | undefined;
  for (const node of nodesOf(doc)) {
    const isQuoted = isScalar(node) && (node.type === "QUOTE_DOUBLE" || node.type === "QUOTE_SINGLE");
    const isFlow = isCollection(node) && node.flow === true;
    // After an unclosed quote, the closing brackets are part of the string, so the quote is the cause.
    if (node.range?.[1] === at && (isQuoted || isFlow && found === undefined)) found = node.range[0];
  }
  return found;
}

/**
 * The range of a line without a colon, if only comments are between it and `at`. A comment ends such a plain scalar, so
 * the parser reports its error only at the next setting.
 */
function wordsBefore(doc: Document.Parsed, text: string, at: number): readonly [number, number] | undefined {
  let last: readonly [number, number] | undefined;
  for (const node of nodesOf(doc)) {
    if (!isScalar(node) || node.type !== "PLAIN" || !node.range || node.range[1] > at) continue;
    if (node.range[0] < node.range[1]) last = [node.range[0], node.range[1]];
  }
  if (last === undefined) return undefined;
  const isLine = text.slice(text.lastIndexOf("\n", last[0] - 1) + 1, last[0]).trim() === "";
  const between = text.slice(last[1], at).split("\n");
  return isLine && between.every((line) => /^\s*(#|$)/.test(line)) ? last : undefined;
}

const SETTING = "a key, a colon, a space and a value; a comment starts with #";

function describeError(error: YAMLError, marked: string, line: string): Said {
  if (line.startsWith("```")) {
    return { message: "this line is a Markdown code fence", expected: "the file without its ``` lines" };
  }
  switch (error.code) {
    case "MULTILINE_IMPLICIT_KEY":
    case "MISSING_CHAR":
      if (/^(<{7}|={7}|>{7})/.test(line)) {
        return {
          message: "this is a merge conflict marker",
          expected: "one of the two conflicting versions, without the marker lines",
        };
      }
      return { message: "this line is not a setting", expected: SETTING };
    case "BLOCK_AS_IMPLICIT_KEY":
      return line.trimStart().startsWith("- ")
        ? { message: "a list item does not belong here", expected: 'a name and a colon, without "-"' }
        : {
          message: "another setting follows this value",
          hint:
            "the next line has too many spaces at its start, or the value contains a colon and needs quotes",
        };
    case "BAD_INDENT":
      return {
        message: "the indentation of this line does not match any line above",
        expected: "the same number of spaces for all keys of a map",
      };
    case "BAD_SCALAR_START":
      return { message: `a value cannot start with ${marked}`, hint: "put the value in quotes" };
    case "BAD_DQ_ESCAPE":
      return {
        message: "this backslash means nothing",
        hint: "use single quotes around text with a backslash",
      };
    case "UNEXPECTED_TOKEN":
      return { message: `${marked.trim() === "" ? "something" : marked} does not belong here` };
    case "MULTIPLE_DOCS":
      return {
        message: "the file contains more than one YAML document",
        expected: 'no "---" after the first lines',
      };
    case "TAB_AS_INDENT":
      return { message: "a tab cannot indent", expected: "spaces" };
    case "TAG_RESOLVE_FAILED":
      return { message: error.message, hint: "text that starts with ! must be in quotes" };
    case "NON_STRING_KEY":
      return { message: "a key must be plain text" };
    default:
      return { message: error.message };
  }
}
