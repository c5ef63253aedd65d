import assert from "node:assert/strict";
import { findEndpoint } from "../../../src/ssh/config/endpoint.ts";
import { TURNED_AWAY } from "../../../src/ssh/retry_dropped_logins.ts";
import { type Clues, troubleOf } from "../../../src/ssh/openssh/errors.ts";
import { isTrouble } from "../../../src/ssh/trouble.ts";

async function meant(said: string, clues: Clues = {}) {
  const endpoint = await findEndpoint("db", { user: "ops" }, {
    home: "/home/op",
    localUser: "op",
    agent: undefined,
    options: () => Promise.resolve({ hostname: ["10.0.0.1"] }),
  });
  assert.ok(!isTrouble(endpoint));
  return troubleOf(endpoint, said, clues);
}

const CHANGED = `@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@
@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @
@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@
Offending ED25519 key in /home/op/.ssh/known_hosts:3
Host key for 10.0.0.1 has changed and you have requested strict checking.\r
Host key verification failed.\r
`;

Deno.test("errors of OpenSSH are reported like those of the built-in client", async () => {
  const cases = {
    "Welcome to db\r\nops@10.0.0.1: Permission denied (publickey,password).\r\n": "authRefused",
    "Received disconnect from 10.0.0.1 port 22:2: Too many authentication failures\r\n": "authRefused",
    [CHANGED]: "hostKeyChanged",
    "No ED25519 host key is known for 10.0.0.1 and you have requested strict checking.\r\nHost key verification failed.\r\n":
      "hostKeyUnknown",
    "Host key ED25519 SHA256:x revoked by file /etc/ssh/revoked\r\nHost key verification failed.\r\n":
      "hostKeyRevoked",
    "ssh: connect to host 10.0.0.1 port 22: Connection refused\r\n": "unreachable",
    "": "unreachable",
  };
  for (const [said, code] of Object.entries(cases)) assert.equal((await meant(said)).code, code, said);
  const { detail } = await meant(CHANGED);
  assert.match(detail, /^db \(10\.0\.0\.1:22\) shows a different host key.*known_hosts:3$/);
});

Deno.test("a missing ssh, a missing PIN and a refused forwarding are each reported with a fix", async () => {
  assert.match((await meant("sh: 1: exec: ssh: not found")).unblock, /install the OpenSSH client/);
  const token = "pin required\r\nops@10.0.0.1: Permission denied (publickey).\r\n";
  assert.match((await meant(token)).unblock, /QUORATE_SSH_PASSPHRASE to the PIN/);
  const noexec =
    "ssh_askpass: exec(/tmp/q/1.askpass): Permission denied\r\nops@10.0.0.1: Permission denied (publickey).\r\n";
  assert.match((await meant(noexec)).unblock, /make \/tmp on this machine writable and executable/);
  const via = { by: "bastion", said: "administratively prohibited: open failed" };
  const refused = await meant("Stdio forwarding request failed: Session open refused by peer\n", { via });
  assert.equal(refused.detail, "db (10.0.0.1:22) through bastion: administratively prohibited: open failed");
  assert.match(refused.unblock, /^let bastion forward connections: AllowTcpForwarding/);
});

Deno.test("the end of an SSH connection is reported only if no error explains it", async () => {
  const ends = [
    "Connection closed by UNKNOWN port 65535",
    "Connection reset by UNKNOWN port 65535",
    "banner exchange: Connection to UNKNOWN port 65535: Broken pipe",
    "ssh_dispatch_run_fatal: Connection to UNKNOWN port 65535: Broken pipe",
    "kex_exchange_identification: Connection closed by remote host",
    "kex_exchange_identification: read: Connection reset by peer",
    "kex_exchange_identification: write: Broken pipe",
  ];
  for (const end of ends) {
    assert.match(
      (await meant(`nc: connection refused\n${end}\r\n`)).detail,
      /: nc: connection refused$/,
      end,
    );
    assert.equal((await meant(`${end}\r\n`)).detail, `db (10.0.0.1:22): ${end}`);
  }
});

Deno.test("a connection that the server rejects is distinguished from a failed ProxyCommand", async () => {
  const closed = "kex_exchange_identification: Connection closed by remote host\r\nConnection closed by";
  assert.equal((await meant(`${closed} 10.0.0.1 port 22\r\n`)).unblock, TURNED_AWAY);
  assert.notEqual((await meant(`nc: refused\n${closed} UNKNOWN port 65535\r\n`)).unblock, TURNED_AWAY);
});

Deno.test("the post-quantum warning of OpenSSH 10.1 is no part of a reason", async () => {
  const warning =
    "** WARNING: no post-quantum key exchange.\r\n** The second line.\r\n** The third line.\r\n";
  const refused = "Load key: bad permissions\r\nops@10.0.0.1: Permission denied (publickey).\r\n";
  assert.deepEqual(await meant(warning + refused), await meant(refused));
  assert.deepEqual(await meant(warning), await meant(""));
});

Deno.test("a server that closes the connection before its banner may have penalised this address", async () => {
  const { unblock } = await meant(
    "kex_exchange_identification: read: Connection reset by peer\r\nConnection reset by 10.0.0.1 port 22\r\n",
  );
  assert.match(unblock, /MaxStartups.*PerSourcePenalties/);
});
