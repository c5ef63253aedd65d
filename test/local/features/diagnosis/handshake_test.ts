/** The test of the peers' TLS handshake, against a real TLS server on the loopback address. */
import assert from "node:assert/strict";
import handshake from "../../../../src/features/diagnosis/requirements/handshake.sh" with { type: "text" };
import { shellFor } from "../../../../src/node/shell.ts";
import { Host } from "../../../unit/node/host.ts";

const CERTIFICATES = `
  new() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name -keyout $name.key -out $name.crt "$@"; }
  leaf() { new $1 -CA $2.crt -CAkey $2.key -addext basicConstraints=CA:FALSE -addext subjectAltName=$3 \${4-}; }
  new ca; new other-ca; leaf right ca IP:127.0.0.1; leaf elsewhere ca IP:192.0.2.1; leaf foreign other-ca IP:127.0.0.1
  leaf named ca DNS:localhost; leaf server ca IP:127.0.0.1 "-addext extendedKeyUsage=serverAuth"`;

function freePort(): number {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  return listener.addr.port;
}

Deno.test("the handshake fails only for a reason that it can name", async () => {
  await using host = new Host();
  await host.sh(`cd ${host.path("etc")}; ${CERTIFICATES}`);
  host.program("timeout", '[ "$1" != -k ] || shift 2; shift; exec /usr/bin/timeout 60 "$@"');
  const connect = async (port: number, client: string, verifies: string): Promise<string> => {
    const command = `peer_handshake 127.0.0.1 ${port} ca.crt ${client}.crt ${client}.key ${verifies}`;
    const { code, err } = await host.sh(
      `${shellFor(command, handshake)}\ncd ${host.path("etc")}; ${command}\n`,
    );
    return `${code} ${err}`.trim();
  };
  const between = async (client: string, server: string, verifies = "address"): Promise<string> => {
    const port = freePort();
    const args = `s_server -accept 127.0.0.1:${port} -cert ${server}.crt -key ${server}.key -CAfile ca.crt ` +
      "-Verify 2 -verify_return_error";
    await using peer = new Deno.Command("openssl", {
      args: args.split(" "),
      cwd: host.path("etc"),
      stdin: "piped",
      stdout: "piped",
      stderr: "null",
    }).spawn();
    let said = "";
    for await (const chunk of peer.stdout.values({ preventCancel: true })) {
      said += new TextDecoder().decode(chunk);
      if (said.includes("ACCEPT")) break;
    }
    const result = await connect(port, client, verifies);
    await Promise.all([peer.stdin.close(), peer.stdout.cancel()]);
    return result;
  };

  assert.equal(await between("right", "right"), "0");
  assert.equal(await between("right", "elsewhere", ""), "0");
  assert.equal(
    await between("right", "elsewhere"),
    "1 the peer's certificate is for 192.0.2.1, not for the address of that peer",
  );
  assert.match(await between("right", "elsewhere", "addressOrItsName"), /^1 the peer's certificate is for/);
  assert.equal(await between("right", "named", "addressOrItsName"), "0");
  assert.match(
    await between("right", "foreign"),
    /^1 ca\.crt does not verify the peer's certificate: unable to/,
  );
  // On a busy machine, the client's input could end before the server's rejection arrives.
  host.program("openssl", '[ "$1" != s_client ] || set -- "$@" -ign_eof; exec /usr/bin/openssl "$@"');
  assert.equal(await between("foreign", "right"), "1 the peer rejects foreign.crt: unknown ca");
  assert.equal(await between("server", "right"), "1 the peer rejects server.crt: its usage lacks clientAuth");
  assert.equal(await connect(freePort(), "right", "address"), "2");
});
