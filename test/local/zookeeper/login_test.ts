/** Tests how Quorate logs in to servers that require SASL, and what it reports if it cannot. */
import assert from "node:assert/strict";
import { readPeers } from "../../../plugins/zookeeper/check/peers.ts";
import { readZooKeeper } from "../../../plugins/zookeeper/check/read.ts";
import { readSession } from "../../../plugins/zookeeper/check/session.ts";
import { shellOf } from "../../../plugins/zookeeper/shell.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { sampleCluster } from "../../../src/plan/sample.ts";
import { target } from "../../unit/core_samples.ts";
import { Host, type Ran } from "../../unit/node/host.ts";
import { LoginServer, type LoginServerOptions } from "./login_server.ts";
import { nodes, options, recorded } from "../../unit/zookeeper/options.ts";
import { detailsOf } from "../../../plugins/zookeeper/details.ts";

const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule";
const jaas = (user: string, password: string) =>
  `/* Client { } */\nServer { ${MODULE} required user_Client="Client"; };
Client {
  ${MODULE} required // the operator's
  username="${user}" password = "${password}";
};\n`;

/** All programs that a login runs. */
const PROGRAMS = "awk bash cat cut dd md5sum mkfifo mktemp od printf rm sed timeout tr".split(" ");

/**
 * Runs the node check against this server, with this JAAS file. In the result, `seen` has the arguments and
 * the environment of each call of `programs`.
 */
async function look(
  server: LoginServerOptions,
  file: string | undefined,
  programs: readonly string[] = [],
): Promise<Ran & { readonly heard: string; readonly seen: string }> {
  await using host = new Host();
  host.write("seen", "");
  for (const name of programs) {
    host.program(name, `{ echo "${name} $*"; env; } >>${host.path("seen")}\nexec /usr/bin/${name} "$@"`);
  }
  await using zookeeper = new LoginServer(server);
  if (file !== undefined) host.write("etc/jaas.conf", file);
  const shell = shellOf({ ...options, clientSasl: host.path("etc/jaas.conf") });
  const ran = await host.sh(
    `${nodeShell}\n${shell}\nasking=${host.path("own")}; zk_read 127.0.0.1 ${zookeeper.port}\n`,
  );
  return { ...ran, heard: zookeeper.heard, seen: host.read("seen") };
}

Deno.test("the check logs in as the user of the JAAS file, and then reads normally", async () => {
  const secret = 'p{w};= //"\\';
  const { code, out, err, heard, seen } = await look(
    { users: { 'k"v': secret } },
    jaas('k\\"v', 'p{w};= //\\"\\\\'),
    PROGRAMS,
  );
  assert.deepEqual([code, err], [0, ""]);
  const session = readSession(out);
  assert.ok(typeof session?.own === "object" && typeof session.config === "object");
  assert.deepEqual([session.server, session.own.text, session.config.text], [
    "3",
    "name 3",
    "server.3=c:1:2\nversion=5",
  ]);
  assert.ok(!heard.includes("p{w}"), "the password is never sent");
  assert.match(seen, /^md5sum $/m);
  assert.ok(!seen.includes("p{w}"), "no process list shows it");
});

Deno.test("the login waits until the session is open", async () => {
  const { code, err } = await look({ users: { kv: "x" }, slow: true }, jaas("kv", "x"));
  assert.deepEqual([code, err], [0, ""]);
});

Deno.test("a check with a login still reads a server that requires none", async () => {
  const { code, out } = await look({ users: {}, open: true }, jaas("kv", "x"));
  assert.equal(code, 0);
  assert.ok(typeof readSession(out)?.config === "object");
});

Deno.test("the check reports whether the SASL user may change the members", async () => {
  const may = async (more: Partial<LoginServerOptions>) =>
    readSession((await look({ users: { kv: "x" }, ...more }, jaas("kv", "x"))).out)?.mayReconfigure;
  assert.equal(await may({}), "no");
  assert.equal(await may({ superUser: "kv" }), "yes");
  assert.equal(await may({ writer: "kv" }), "yes");
  assert.equal(await may({ writer: "other" }), "no");
});

Deno.test("a failed login is reported with its cause, and does not mark the server as dead", async () => {
  const [member] = sampleCluster({ ...target("n1"), nodes: nodes.slice(0, 1) }, nodes.slice(0, 1)).members;
  assert.ok(member);
  const follower = await recorded("follower");
  const cases: readonly (readonly [LoginServerOptions, string | undefined, RegExp])[] = [
    [
      { users: { kv: "x" } },
      jaas("kv", "y"),
      /refuses the user kv or the password in .*jaas\.conf: correct them there$/,
    ],
    [{ users: { kv: "x" } }, jaas("other", "x"), /refuses the user other /],
    [{ users: { kv: "x" } }, undefined, /cannot read .*jaas\.conf, .*: copy it from a member$/],
    [{ users: { kv: "x" } }, "Server { };", /section Client of .* has to have DigestLoginModule/],
    [{ users: { kv: "x" } }, jaas("kv", "${env}"), /has to have .* without \$\{…\}$/],
    [
      { users: { kv: "x" } },
      "Client { com.sun.security.auth.module.Krb5LoginModule required; };",
      /is for Kerberos/,
    ],
    [{ users: {} }, jaas("kv", "x"), /or wants Kerberos, which is not supported yet$/],
  ];
  for (const [server, file, says] of cases) {
    const asked = await look(server, file);
    assert.equal(asked.code, 4, asked.err);
    assert.match(asked.err.trimEnd(), says);
    assert.doesNotMatch(asked.err, /\n./);
    assert.equal(readPeers({ [`peer.${member.id}`]: asked }, [member])[member.id], "unknown");
    const { view, notices } = readZooKeeper({ ...follower, read: asked }, options, nodes);
    assert.deepEqual([view?.linearizable, view?.local, view?.trouble], ["unknown", "yes", asked.err.trim()]);
    assert.ok(notices.some((n) => n.text === asked.err.trim()));
  }
});

Deno.test("a server that dies in the middle of a login has not refused it", async () => {
  const { code, out, err } = await look({ users: { kv: "x" }, dies: true }, jaas("kv", "x"));
  assert.notEqual(code, 4);
  assert.equal(readSession(out), undefined);
  assert.doesNotMatch(err, /refuses/);
});

Deno.test("a server that hangs up is without a majority only if it says so itself", async () => {
  const [member] = sampleCluster({ ...target("n1"), nodes: nodes.slice(0, 1) }, nodes.slice(0, 1)).members;
  assert.ok(member);
  for (const clientSasl of [undefined, "/nowhere"]) {
    for (const [how, expected] of [[{ silent: true }, "no"], [{ full: true }, "unknown"]] as const) {
      await using host = new Host();
      await using server = new LoginServer({ users: {}, ...how });
      const file = clientSasl && host.write("etc/jaas.conf", jaas("kv", "x"));
      const text = `${nodeShell}\n${
        shellOf({ ...options, ...(file === undefined ? {} : { clientSasl: file }) })
      }\n`;
      const asked = await host.sh(`${text}asking=${host.path("own")}; zk_read 127.0.0.1 ${server.port}\n`);
      assert.deepEqual(
        readPeers({ [`peer.${member.id}`]: asked }, [member]),
        { [member.id]: expected },
        asked.err,
      );
    }
  }
});

Deno.test("the SASL user can also be the user that changes the members", async () => {
  const follower = await recorded("follower");
  const lacks = { code: 1, out: "", err: "" };
  const of = async (more: Partial<LoginServerOptions>) => {
    const read = await look({ users: { kv: "x" }, ...more }, jaas("kv", "x"));
    return detailsOf(readZooKeeper({ ...follower, super: lacks, read }, options, nodes)).noSuperUser;
  };
  assert.equal(await of({}), true);
  assert.equal(await of({ superUser: "kv" }), undefined);
});
