/** The test of a new TLS connection, against ports that present no certificate. */
import assert from "node:assert/strict";
import { createServer } from "node:net";
import { shellFor } from "../../../../src/node/shell.ts";
import certificates from "../../../../src/playbook/certificates.sh" with { type: "text" };
import { Host } from "../../../unit/node/host.ts";

/** Runs the test against a port that sends these bytes to every client. */
async function connectTo(answer: string | Uint8Array) {
  await using host = new Host();
  await using server = createServer((client) =>
    client.on("error", () => {}).once("data", () => client.end(answer))
  );
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  const { port } = server.address() as { port: number };
  const command =
    `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -keyout k -out c 2>/dev/null
    certs_connect 127.0.0.1:${port} c c c k http`;
  return await host.sh(`${shellFor(command, certificates)}\n${command}\n`);
}

Deno.test("a port that still answers in plain text is reported as not tested", async () => {
  const { code, out } = await connectTo("HTTP/1.1 400 Bad Request\r\n\r\n");
  assert.equal(code, 0);
  assert.match(out, /does not use TLS, and was not tested/);
});

Deno.test("a TLS port that cannot load its certificate fails the test", async () => {
  const internalError = new Uint8Array([21, 3, 3, 0, 2, 2, 80]);
  const { code, err } = await connectTo(internalError);
  assert.equal(code, 1);
  assert.match(err, /presents no certificate/);
});
