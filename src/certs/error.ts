import type { Refusal } from "../model/refusal.ts";

/** A problem with a signer, a certificate or a node. The message is the evidence. */
export class CertificateError extends Error {
  constructor(message: string, readonly unblock: string) {
    super(message);
  }

  get refusal(): Refusal {
    return { rule: "config", evidence: this.message, unblock: this.unblock };
  }
}

export const messageOf = (error: unknown): string => error instanceof Error ? error.message : String(error);
