import assert from "node:assert/strict";
import { get } from "node:http";
import { serve } from "../../../src/manager/watch/http.ts";

Deno.test("a server on loopback answers only a loopback Host", async () => {
  const free = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = free.addr;
  free.close();
  const started = serve({ hostname: "127.0.0.1", port }, {
    "/": () => Promise.resolve({ type: "text/plain", text: "up" }),
  });
  if (started instanceof Error) throw started;
  await using _server = started;
  const statusFor = (host: string): Promise<number | undefined> =>
    new Promise((resolve, reject) =>
      get({ host: "127.0.0.1", port, headers: { host }, agent: false }, (response) => {
        response.resume().on("end", () => resolve(response.statusCode));
      }).on("error", reject)
    );
  for (const host of ["localhost", `127.0.0.1:${port}`, "[::1]:80"]) {
    assert.equal(await statusFor(host), 200, host);
  }
  for (const host of ["example.org", "127.0.0.1.example.org"]) assert.equal(await statusFor(host), 421, host);
});
