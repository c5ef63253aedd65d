/**
 * Applies the options of `--option`, which override those that were discovered.
 *
 * @module
 */
import type { Wishes, WrittenOptions } from "../../playbook/contract/adopt.ts";

export const withOverrides = (options: WrittenOptions, overrides: Wishes): WrittenOptions =>
  Object.entries(overrides).reduce((all, [name, value]) => withValue(all, name.split("."), value), options);

/**
 * Removes the overridden options from `nodeOptions`, because an override applies to all nodes. Undefined if none is left. `path`
 * leads to `options`: first the node, then the groups.
 */
export function withoutOverridden(
  options: WrittenOptions,
  overrides: Wishes,
  path: readonly string[] = [],
): WrittenOptions | undefined {
  const remaining = Object.entries(options).flatMap(([name, value]) => {
    const dottedName = [...path, name].slice(1).join(".");
    if (Object.hasOwn(overrides, dottedName)) return [];
    const kept = typeof value === "object" ? withoutOverridden(value, overrides, [...path, name]) : value;
    return kept === undefined ? [] : [[name, kept]];
  });
  return remaining.length === 0 ? undefined : Object.fromEntries(remaining);
}

function withValue(
  options: WrittenOptions,
  [name = "", ...innerPath]: readonly string[],
  value: string,
): WrittenOptions {
  if (innerPath.length === 0) return { ...options, [name]: parseValue(value) };
  const group = Object.hasOwn(options, name) ? options[name] : undefined;
  return { ...options, [name]: withValue(typeof group === "object" ? group : {}, innerPath, value) };
}

function parseValue(text: string): string | number | boolean {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  if (text === "true" || text === "false") return text === "true";
  return text;
}
