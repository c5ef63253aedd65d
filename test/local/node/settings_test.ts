import assert from "node:assert/strict";
import { askScript } from "../../../src/node/check.ts";
import { readHostAddresses } from "../../../src/node/host_addresses.ts";
import { readSockets } from "../../../src/node/listening_sockets.ts";
import { readAsks } from "../../../src/node/parse.ts";
import { askSettings, propertiesOf, settingsOf } from "../../../src/playbook/checks/setting_lines.ts";
import { fakeService } from "../../unit/fake_service.ts";
import type { Host } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

async function asked(host: Host, text: string) {
  return readAsks((await host.sh(askScript(fakeService, text))).bytes, fakeService) ??
    assert.fail("no answer");
}

onHost.test("no secret of a properties file leaves its node", async (host) => {
  Deno.writeTextFileSync(
    host.path("p"),
    "# a=1\r\ntickTime = 2000\r\nwords: a,\\\n  b\nssl.keyStore.password=hunter2\nempty=\n" +
      "sasl.jaas.config=Module \\\n user_a=hunter2\nurl=ldap://me:hunter2@host\nopts=-Dpassword=hunter2\ntickTime 3000",
  );
  const { all } = await asked(host, askSettings("all", propertiesOf(host.path("p"))));
  assert.doesNotMatch(JSON.stringify(all), /hunter2/);
  assert.deepEqual(settingsOf(all), {
    tickTime: "3000",
    words: "a,b",
    "ssl.keyStore.password": "(secret)",
    "sasl.jaas.config": "(secret)",
    url: "(secret)",
    opts: "(secret)",
  });
  assert.equal(
    settingsOf((await asked(host, askSettings("all", propertiesOf(host.path("none"))))).all),
    undefined,
  );
});

onHost.test("the sockets of a process are its own, without the ports that the kernel chose", async (host) => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  const asks = await asked(
    host,
    `ask own 0 look_sockets ${Deno.pid}\nask shell 0 look_sockets $$\nask gone 0 look_sockets 0`,
  );
  assert.ok(readSockets(asks.own, [port])?.includes(`127.0.0.1:${port}`));
  assert.equal(readSockets(asks.own, [])?.includes(`127.0.0.1:${port}`), false);
  assert.deepEqual(readSockets(asks.shell, [port]), []);
  assert.equal(readSockets(asks.gone, [port]), undefined);
});

Deno.test("a host's own name counts only where it resolves to an address of the host other than loopback", () => {
  const said = (out: string) => ({ code: 0, out, err: "" });
  const own = said(
    "10.0.0.4\n127.0.0.1\n10.0.0.4\nfd000000000000000000000000000004\nfe800000000000000000000000000001\n",
  );
  const read = (name: string) =>
    readHostAddresses({ "host-addresses": own, "own-name": said(name) }).addresses;
  assert.deepEqual(read("10.0.0.4   STREAM n4\n10.0.0.4   DGRAM\n"), {
    all: ["10.0.0.4", "fd00::4"],
    named: ["10.0.0.4"],
  });
  assert.deepEqual(read("127.0.1.1 STREAM n4\n"), {
    all: ["10.0.0.4", "fd00::4"],
    named: [],
    isNameLoopback: true,
    loopback: ["127.0.1.1"],
  });
});
