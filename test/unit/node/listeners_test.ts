import assert from "node:assert/strict";
import { nodeShell } from "../../../src/node/shell.ts";
import { Host } from "./host.ts";

Deno.test("a listener is found by its port and address, and a connection is no listener", async () => {
  await using host = new Host();
  using one = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  using every = Deno.listen({ hostname: "0.0.0.0", port: 0 });
  using client = await Deno.connect({ hostname: "127.0.0.1", port: one.addr.port });
  const [own, any, connected] = [one.addr.port, every.addr.port, client.localAddr.port];
  const expected = {
    [`quorate_listening ${connected} ${own}`]: 0,
    [`quorate_listening ${connected}`]: 1,
    [`quorate_listens self 127.0.0.1 ${own}`]: 0,
    [`quorate_listens self '' ${own}`]: 0,
    [`quorate_listens self 127.0.0.2 ${own}`]: 1,
    [`quorate_listens self 127.0.0.2 ${any}`]: 0,
    [`quorate_listens none '' ${own}`]: 1,
  };
  const { out, err } = await host.sh(
    `${nodeShell}\n${Object.keys(expected).map((c) => `${c}; echo $?\n`).join("")}`,
  );
  assert.deepEqual([out.trim().split("\n").map(Number), err], [Object.values(expected), ""]);
});
