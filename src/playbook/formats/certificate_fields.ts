/**
 * The dates and names of a PEM certificate, for plugins. No type of the runtime appears here, because authors lack them.
 *
 * @module
 */
import { blocksIn, covers, hostsOf, nameFor } from "./certificate.ts";

/** The start and the end of a certificate's validity, in milliseconds since 1970. */
export interface Validity {
  readonly from: number;
  readonly until: number;
}

/** The validity of the first certificate in a PEM text. Undefined if it cannot be parsed. */
export function validityOf(pem: string): Validity | undefined {
  const [first] = blocksIn(pem);
  return first && { from: first.from, until: first.until };
}

/**
 * The hosts that the first certificate in a PEM text is valid for. Undefined if they include `host`, or if the certificate
 * cannot be parsed.
 */
export function namesInsteadOf(pem: string, host: string): readonly string[] | undefined {
  const [first] = blocksIn(pem);
  return first === undefined || covers(first.names, nameFor(host)) ? undefined : hostsOf(first);
}
