/**
 * Reads a file of the CA on the management node.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { CertificateError, messageOf } from "./error.ts";

/** Reads a file. If that fails, it throws a CertificateError with `unblock` as its advice. */
export function readText(path: string, unblock: AdviceText): string {
  try {
    return Deno.readTextFileSync(path);
  } catch (error) {
    const why = error instanceof Deno.errors.NotFound
      ? "does not exist"
      : `cannot be read: ${messageOf(error)}`;
    throw new CertificateError(`${path} ${why}`, unblock);
  }
}
