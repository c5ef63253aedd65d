/** The check over HTTP while its write is pending, because the leader has died or the disk is slow. */
import assert from "node:assert/strict";
import { gatewayShell } from "../../../plugins/etcd/check/gateway.ts";
import { all, answer, healthy, members, read, status } from "./gateway_answers.ts";
import { EtcdHost } from "./host.ts";

const withoutLeader = status.replace(/"leader":"\d+",/, "");
const inNextTerm = (text: string): string => text.replaceAll(/"raftTerm":"\d+"/g, '"raftTerm":"3"');

const send = (connection: Deno.Conn, text: string) => connection.write(new TextEncoder().encode(text));

/** Accepts the next connection, and returns it with the number of its requests. */
async function accept(listener: Deno.Listener): Promise<readonly [Deno.Conn, number]> {
  const connection = await listener.accept();
  const buffer = new Uint8Array(65_536);
  let text = "";
  while (!/Connection: close\r\n[^{]*\{.*\}$/.test(text)) {
    const length = await connection.read(buffer) ?? assert.fail("the requests are incomplete");
    text += new TextDecoder().decode(buffer.subarray(0, length));
  }
  return [connection, text.split("POST ").length - 1];
}

/** Answers the next connection, which must have this many requests. */
async function reply(listener: Deno.Listener, requests: number, text: string): Promise<void> {
  const [connection, count] = await accept(listener);
  using _ = connection;
  assert.equal(count, requests);
  await send(connection, text);
}

const check = (host: EtcdHost, listener: Deno.Listener<Deno.TcpConn, Deno.NetAddr>) =>
  host.sh(`bash ${host.write("gateway", gatewayShell)} http://127.0.0.1:${listener.addr.port} </dev/null\n`);

Deno.test("all requests are sent again once the member has a new leader", async () => {
  await using host = new EtcdHost(healthy);
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const checked = check(host, listener);
  using lost = (await accept(listener))[0];
  await send(lost, answer(status));

  await reply(listener, 1, answer(status));
  await reply(listener, 1, answer(inNextTerm(withoutLeader)));
  await reply(listener, 1, answer(inNextTerm(status)));
  await reply(listener, 5, inNextTerm(all));

  assert.equal((await checked).out, inNextTerm(`${status}\n${read}\n${members}\n${status}\n`));
});

Deno.test("a slow write under the same leader is awaited, and not repeated", async () => {
  await using host = new EtcdHost(healthy);
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const checked = check(host, listener);
  const [slow] = await accept(listener);
  await send(slow, answer(status));

  await reply(listener, 1, answer(status));
  // The script waits for the answer to this poll, so no timeout coincides with the write's answer.
  const [poll] = await accept(listener);
  await send(slow, all.slice(answer(status).length));
  slow.close();
  poll.close();

  assert.equal((await checked).out, `${status}\n${read}\n${members}\n${status}\n`);
});
