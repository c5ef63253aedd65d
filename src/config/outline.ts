/**
 * Recognizes a config file that is an earlier one with its end cut off. The earlier file is known only by its outline,
 * which has none of its values or comments, because any of them may be a secret.
 *
 * A cut within a line is recognized by the missing newline, so it is missed in the last line of a file that never had
 * one.
 *
 * @module
 */
import { crc32 } from "node:zlib";
import type { Config } from "./config.ts";
import { withLineFeeds } from "./size_limit.ts";
import { isMap } from "./unknown_keys.ts";

/** The keys of a map, or the length of any other value. */
export type KeySizes = number | { readonly [key: string]: KeySizes };

export interface ConfigOutline {
  /** The length of each line, and a checksum that is too short to confirm a guessed secret. */
  readonly lines: readonly (readonly [length: number, checksum: number])[];
  readonly endsWithNewline: boolean;
  /** The keys down to those of a service's `policy:` and `options:`, without `members:`. */
  readonly keys: KeySizes;
}

/** The depth of a key such as `services.db.policy.paused`. Deeper keys may be an operator's own words. */
const KEY_DEPTH = 4;

export function outlineOf(text: string, { written }: Pick<Config, "written">): ConfigOutline {
  // The text of a draft still has its byte order mark.
  const whole = withLineFeeds(text).replace(/^\uFEFF/, "");
  const content = whole.trimEnd();
  return {
    lines: content.split("\n").map((line) => line.trimEnd()).map((
      line,
    ) => [line.length, crc32(line) & 0xffff]),
    endsWithNewline: whole.includes("\n", content.length),
    keys: sizesOf(written?.document, []),
  };
}

function sizesOf(value: unknown, path: readonly string[]): KeySizes {
  if (!isMap(value) || path.length === KEY_DEPTH) return JSON.stringify(value ?? null).length;
  const isService = path.length === 2 && path[0] === "services";
  return Object.fromEntries(
    Object.entries(value).filter(([key]) => !isService || key !== "members")
      .map(([key, inner]) => [key, sizesOf(inner, [...path, key])]),
  );
}

/** A key that a file has lost, such as `services.db.policy.paused`. */
export interface LostKey {
  readonly path: string;
  /** Set if the beginning of its value is left. `withinLine`: even a word or a number may be incomplete. */
  readonly cut?: "afterLine" | "withinLine";
}

/**
 * The keys that the file has lost, wholly or in part, if it is the accepted file with its end cut off. Empty for any
 * other file, and if only members and comments are lost.
 */
export function keysCutOff(accepted: ConfigOutline, present: ConfigOutline): readonly LostKey[] {
  if (!isBeginningOf(accepted, present)) return [];
  const cut = present.endsWithNewline ? "afterLine" : "withinLine";
  const lostIn = (
    before: KeySizes,
    after: KeySizes | undefined,
    keys: readonly string[],
  ): readonly LostKey[] => {
    if (typeof before === "object" && typeof after === "object") {
      return Object.entries(before).flatMap(([key, inner]) => lostIn(inner, after[key], [...keys, key]));
    }
    return before === after ? [] : [{ path: keys.join("."), ...after !== undefined && { cut } }];
  };
  return lostIn(accepted.keys, present.keys, []);
}

function isBeginningOf(accepted: ConfigOutline, present: ConfigOutline): boolean {
  const last = present.lines.length - 1;
  // A cut within a line leaves no newline. That is no evidence where the accepted file had none either.
  const hasLostNewline = !present.endsWithNewline &&
    (accepted.endsWithNewline || last < accepted.lines.length - 1);
  return present.lines.every(([length, checksum], at) => {
    const [acceptedLength = -1, acceptedChecksum] = accepted.lines[at] ?? [];
    if (at === last && hasLostNewline && length < acceptedLength) return true;
    return length === acceptedLength && checksum === acceptedChecksum;
  });
}
