/**
 * A URL that the config names by its secret.
 *
 * @module
 */
import type { SecretSource } from "../playbook/dsl/command.ts";

const SECRET = "secret:";

/** Takes the place of a URL that is read for each request, so that no config in memory and no stored record has it. */
export const secretUrl = (source: SecretSource, folder: string): string =>
  SECRET + JSON.stringify({ source, folder });

/** Where to read the URL. Undefined if the config has the URL itself. */
export const secretBehind = (
  url = "",
): { readonly source: SecretSource; readonly folder: string } | undefined =>
  url.startsWith(SECRET) ? JSON.parse(url.slice(SECRET.length)) : undefined;
