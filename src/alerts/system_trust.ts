/**
 * Requests a URL whose certificate may come from a CA in the system's store, such as that of a company.
 *
 * @module
 */

/** Deno has this function of Node.js 22.15, but the type definitions lack it. */
interface SystemStore {
  getCACertificates(store: "system"): readonly string[];
}

/**
 * Like `fetch`, which trusts only Deno's built-in CAs. The system's store is read only if those do not verify the server,
 * so that other runs do not pay for it. The handshake has failed then, so the server has not received the request.
 */
export async function fetchWithSystemTrust(url: string, init: RequestInit): Promise<Response> {
  try {
    return await fetch(url, init);
  } catch (error) {
    if (!isCertificateError(error)) throw error;
    const tls: object = await import("node:tls");
    const client = Deno.createHttpClient({ caCerts: [...(tls as SystemStore).getCACertificates("system")] });
    // Closing the client does not interrupt the body of the response.
    return await fetch(url, { ...init, client }).finally(() => client.close());
  }
}

export const isCertificateError = (error: unknown): boolean =>
  error instanceof Error && error.cause instanceof Error &&
  error.cause.message.includes("invalid peer certificate");
