import assert from "node:assert/strict";
import { nodeShell, shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";

/** On Red Hat and SUSE, `sh` is bash. */
const SHELLS = ["dash", "bash --posix"];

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
  const script = host.write(
    "script",
    `${nodeShell}\n${Object.keys(expected).map((c) => `${c}; echo $?\n`).join("")}`,
  );
  for (const shell of SHELLS) {
    const { out, err } = await host.sh(`${shell} ${script}`);
    assert.deepEqual([out.trim().split("\n").map(Number), err], [Object.values(expected), ""], shell);
  }
});

Deno.test("the wait for a unit's ports ends when the last one opens, or without a process", async () => {
  await using host = new Host();
  using first = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const probe = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = probe.addr;
  probe.close();
  const wait = async (pid: number) => {
    host.program("systemctl", `echo ${pid}\n`);
    const call = `quorate_await_ports kv.service ${first.addr.port} ${port}; echo $?`;
    return (await host.sh(shellFor(call, "") + call)).out;
  };
  assert.equal(await wait(0), "1\n");
  const pending = wait(Deno.pid);
  await new Promise((resolve) => setTimeout(resolve, 200));
  using _last = Deno.listen({ hostname: "127.0.0.1", port });
  assert.equal(await pending, "0\n");
});

Deno.test("the wait for an idle process ends early only if it rests, or is gone", async () => {
  await using host = new Host();
  const pausesFor = async (ticks?: number) => {
    const stat = `${host.root}/stat`;
    host.program("systemctl", `echo ..${host.root}\n`);
    const call = `
      used=0
      sleep() { used=$((used + ${ticks})); echo "1 (a b) S 0 0 0 0 0 0 0 0 0 0 $used 0 0" >${stat}; echo paused; }
      ${ticks === undefined ? `rm ${stat}` : "sleep >/dev/null"}
      quorate_await_idle kv.service`;
    return (await host.sh(shellFor(call, "") + call)).out.match(/paused/g)?.length ?? 0;
  };
  assert.deepEqual([await pausesFor(0), await pausesFor(9), await pausesFor(undefined)], [3, 30, 0]);
});

Deno.test("bash finds a listener while other listeners open and close", async () => {
  await using host = new Host();
  using stack = new DisposableStack();
  const listen = () => Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const ports = Array.from({ length: 12 }, () => stack.use(listen()).addr.port).join(" ");
  let others: readonly Deno.Listener[] = [];
  const close = (): void => others.forEach((one) => one.close());
  const timer = setInterval(() => {
    close();
    others = others.length > 0 ? [] : [listen(), listen()];
  }, 5);
  stack.defer(() => (clearInterval(timer), close()));
  const script = host.write(
    "script",
    `${shellFor("quorate_listening", "")}
for port in ${ports} ${ports} ${ports}; do quorate_listening "$port" || echo "missed $port"; done`,
  );
  const { out, err } = await host.sh(`bash --posix ${script}`);
  assert.deepEqual([out, err], ["", ""]);
});

Deno.test("the real endpoint of a process is reported only if it differs, and only at a named port", async () => {
  await using host = new Host();
  using one = Deno.listen({ hostname: "127.0.0.2", port: 0 });
  using every = Deno.listen({ hostname: "0.0.0.0", port: 0 });
  const [bound, any] = [one.addr.port, every.addr.port];
  const expected = {
    [`127.0.0.2:${bound}`]: "",
    [`127.0.0.3:${any}`]: "",
    [`127.0.0.3:${bound}`]: `127.0.0.2:${bound}`,
    [`192.0.2.77:${any}`]: `127.0.0.1:${any}`,
    [`192.0.2.77:${any} 127.0.0.4:${any}`]: `127.0.0.4:${any}`,
    [`127.0.0.2:1 :${bound}`]: `127.0.0.2:${bound}`,
    "127.0.0.2:1": "",
  };
  const calls = Object.keys(expected).map((args) => `echo "$(quorate_other_endpoint ${Deno.pid} ${args})"\n`);
  const script = host.write("script", `${nodeShell}\n${calls.join("")}`);
  for (const shell of SHELLS) {
    const { out } = await host.sh(`${shell} ${script}`);
    assert.deepEqual(
      out.split("\n").slice(0, -1).map((line) => line.split(" ")[0]),
      Object.values(expected),
      shell,
    );
  }
});
