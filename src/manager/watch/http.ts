/**
 * The read-only HTTP server of `watch --listen`.
 *
 * @module
 */

export interface Address {
  readonly hostname: string;
  readonly port: number;
}

/** `PORT`, which means loopback, `HOST:PORT` or `[IPV6]:PORT`. Throws RangeError for anything else. */
export function addressOf(text: string): Address {
  const [, six, host, port] = /^(?:(?:\[([0-9A-Fa-f:.]+)\]|([\w.-]+)):)?(\d{1,5})$/.exec(text) ?? [];
  if (!(Number(port) >= 1 && Number(port) <= 65_535)) {
    throw new RangeError("it must be an address such as 0.0.0.0:9463, or only a port to listen on loopback");
  }
  return { hostname: six ?? host ?? "127.0.0.1", port: Number(port) };
}

export interface Page {
  readonly type: string;
  readonly text: string;
  readonly status?: number;
}

const isLoopback = (host: string): boolean => /^(localhost\.?|127(\.\d+){3}|::1|\[::1\])$/i.test(host);

/** Serves these pages by their path. Returns the error if the address cannot be used. */
export function serve(
  address: Address,
  pages: Readonly<Record<string, () => Promise<Page>>>,
): AsyncDisposable | Error {
  const answer = async ({ method, url }: Request): Promise<Response> => {
    const { pathname, hostname } = new URL(url);
    // A web page can point its own name at 127.0.0.1, and would then read these pages through the operator's browser.
    if (isLoopback(address.hostname) && !isLoopback(hostname)) {
      return new Response("on loopback, the Host header must be localhost or a loopback address\n", {
        status: 421,
      });
    }
    const page = Object.hasOwn(pages, pathname) ? pages[pathname] : undefined;
    if (page === undefined) return new Response(`try ${Object.keys(pages).join(", ")}\n`, { status: 404 });
    if (method !== "GET" && method !== "HEAD") {
      return new Response(null, { status: 405, headers: { allow: "GET, HEAD" } });
    }
    const { type, text, status = 200 } = await page();
    return new Response(text, {
      status,
      headers: { "content-type": `${type}; charset=utf-8`, "cache-control": "no-store" },
    });
  };
  try {
    return Deno.serve({ ...address, onListen: () => {} }, answer);
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error));
  }
}
