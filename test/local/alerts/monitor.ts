/** A loopback server that acts as the alert receiver and as the heartbeat monitor. */
import type { Message } from "../../../src/alerts/message.ts";

export function monitor(
  answer: (request: Request) => Response | Promise<Response> = () => new Response("OK"),
) {
  const alerts: (Message & { readonly path: string })[] = [];
  const heartbeats: string[] = [];
  const server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, async (request) => {
    const { pathname, search } = new URL(request.url);
    if (request.method === "POST") alerts.push({ ...await request.json(), path: pathname });
    else heartbeats.push(`${request.method} ${pathname}${search}`);
    return await answer(request);
  });
  return {
    url: `http://127.0.0.1:${server.addr.port}`,
    alerts,
    heartbeats,
    kinds: () => alerts.map(({ kind }) => kind),
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}
