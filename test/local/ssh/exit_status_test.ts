/**
 * An SSH server may send a command's start confirmation, its exit status and the channel close in a single
 * packet.
 */
import assert from "node:assert/strict";
import { connect, type Socket } from "node:net";
import { NodeSSH } from "node-ssh";
// @ts-types="@types/ssh2"
import ssh2 from "ssh2";
import { BuiltIn } from "../../../src/ssh/builtin/client.ts";

/**
 * Generates a host key. ssh2 cannot parse about 1 in 130 of the keys that it generates, so this function
 * retries.
 */
function hostKey(): string {
  const key = ssh2.utils.generateKeyPairSync("ed25519").private;
  return ssh2.utils.parseKey(key) instanceof Error ? hostKey() : key;
}

Deno.test("a short command's exit status is received even if it arrives with the start confirmation", async () => {
  const sockets: Socket[] = [];
  const server = new ssh2.Server(
    { hostKeys: [hostKey()] },
    (client) => {
      client.on("error", () => {}).on("authentication", (asked) => asked.accept());
      client.on("session", (accept) =>
        accept().on("exec", (begin) => {
          const sock = sockets.at(-1);
          sock?.cork();
          const channel = begin();
          channel.exit(7);
          channel.end();
          setTimeout(() => sock?.uncork());
        }));
    },
  );
  const inner = Reflect.get(server, "_srv");
  inner.prependListener("connection", (sock: Socket) => sockets.push(sock));
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  const address = server.address();
  assert.ok(typeof address === "object" && address !== null);
  const ssh = new NodeSSH();
  const sock = connect(address.port, "127.0.0.1");
  await ssh.connect({ sock, username: "ops", password: "any" });
  const connection = new BuiltIn("n1", ssh, ssh.connection ?? assert.fail(), sock);
  try {
    const channel = await connection.exec(
      "exit 7",
      { stdout: () => undefined, stderr: () => undefined },
      5_000,
    );
    channel.end();
    assert.deepEqual(await channel.ended, { kind: "exited", code: 7 });
  } finally {
    await connection.close();
    await new Promise<void>((done) => server.close(() => done()));
  }
});
