/**
 * Turns an author's TypeScript into JavaScript. Types become blanks, so that every line and column keeps its position. A
 * file with syntax that cannot be erased, such as an enum, is transformed, with a source map.
 *
 * @module
 */
import { stripTypeScriptTypes } from "./node_module_hooks.ts";

/** Where in a file something is wrong; lines and columns count from 1. */
export interface Spot {
  readonly line: number;
  readonly column: number;
}

/** The file is not valid TypeScript. */
export class NotTypeScript extends Error {
  constructor(message: string, readonly spot: Spot) {
    super(message);
  }
}

/** The JavaScript for a TypeScript text. Throws {@linkcode NotTypeScript}. */
export function javaScriptOf(text: string, url: string): string {
  try {
    return stripTypeScriptTypes(text);
  } catch {
    // The syntax cannot be erased, or is invalid. Only the mode `transform` below reports the position of an error.
  }
  try {
    return withSourceUrl(stripTypeScriptTypes(text, { mode: "transform", sourceMap: true }), url);
  } catch (error) {
    throw notTypeScript(error instanceof Error ? error.message : String(error));
  }
}

const MAP = /^\/\/# sourceMappingURL=data:application\/json;base64,([A-Za-z0-9+/=]+)\s*$/m;

/** Puts `url` into the source map. Its generated file name would otherwise appear in stack traces. */
function withSourceUrl(js: string, url: string): string {
  const [line, packed] = MAP.exec(js) ?? [];
  if (line === undefined || packed === undefined) return js;
  const map: unknown = JSON.parse(new TextDecoder().decode(Uint8Array.fromBase64(packed)));
  const encodedMap = new TextEncoder().encode(JSON.stringify({ ...Object(map), sources: [url] })).toBase64();
  return js.replace(line, `//# sourceMappingURL=data:application/json;base64,${encodedMap}`);
}

/** Parses an error such as "SyntaxError: Expression expected … at file:///stripTypeScriptTypes.ts:2:5". */
function notTypeScript(message: string): NotTypeScript {
  const [, line = "0", column = "0"] = / at \S+?:(\d+):(\d+)\s*$/.exec(message) ?? [];
  const [first = message] = message.replace(/^(?:SyntaxError: )+/, "").split(/\n| at file:/);
  return new NotTypeScript(first.replace(/^\[\w+\] /, ""), { line: Number(line), column: Number(column) });
}
