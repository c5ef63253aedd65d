import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

export const NEW_CA: AdviceText = advise(
  { to: "create a new CA", run: "quorate ca init DIR" },
  "and",
  { set: "that CA in options.tls.issue" },
);

/** A problem with a signer, a certificate or a node. The message is the evidence. */
export class CertificateError extends Error {
  constructor(message: string, readonly unblock: AdviceText) {
    super(message);
  }
}

/** Converts a CertificateError to a refusal, and rethrows any other error. */
export function refusalOf(error: unknown): Refusal {
  if (error instanceof CertificateError) {
    return {
      rule: "config",
      evidence: error.message,
      unblock: error.unblock,
      preconditions: [{ kind: "configured", key: "options.tls.issue" }],
    };
  }
  throw error;
}

export const messageOf = (error: unknown): string => error instanceof Error ? error.message : String(error);
