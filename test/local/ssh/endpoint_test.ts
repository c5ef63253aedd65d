import assert from "node:assert/strict";
import { userInfo } from "node:os";
import {
  findEndpoint,
  type LocalEnvironment,
  parseHop,
  readSurroundings,
} from "../../../src/ssh/config/endpoint.ts";
import { isTrouble } from "../../../src/ssh/trouble.ts";
import type { SshOptions } from "../../../src/ssh/config/ssh_config.ts";
import type { SshSettings } from "../../../src/ssh/config/settings.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

const around = (options: Readonly<Record<string, SshOptions>> = {}): LocalEnvironment => ({
  home: "/home/op",
  localUser: "op",
  agent: "/run/agent",
  options: (host) => Promise.resolve(options[host] ?? {}),
});

async function found(
  host: string,
  settings: SshSettings,
  options: Readonly<Record<string, SshOptions>> = {},
) {
  const endpoint = await findEndpoint(host, settings, around(options));
  assert.ok(!isTrouble(endpoint), JSON.stringify(endpoint));
  return endpoint;
}

Deno.test("jump hosts are parsed as OpenSSH parses them", () => {
  assert.deepEqual(parseHop("db"), { user: undefined, host: "db", port: undefined });
  assert.deepEqual(parseHop("me@db:22"), { user: "me", host: "db", port: 22 });
  assert.deepEqual(parseHop("me@[fe80::1]:2200"), { user: "me", host: "fe80::1", port: 2200 });
  assert.deepEqual(parseHop("ssh://me@db:22/"), { user: "me", host: "db", port: 22 });
  for (const bad of ["", "a b", "a b:c", "db:port", "db:0", "db:65536", "[db", "@", "a:1:2"]) {
    assert.equal(parseHop(bad), undefined, bad);
  }
});

Deno.test("a node without SSH settings gets OpenSSH's defaults", async () => {
  const endpoint = await found("db", {});
  assert.deepEqual(
    [endpoint.host, endpoint.port, endpoint.user, endpoint.agent, endpoint.jump, endpoint.connectTimeoutMs],
    ["db", 22, "op", "/run/agent", undefined, 10_000],
  );
  assert.deepEqual(endpoint.identities.map(({ path }) => path), [
    "/home/op/.ssh/id_ed25519",
    "/home/op/.ssh/id_ecdsa",
    "/home/op/.ssh/id_rsa",
    "/home/op/.ssh/id_ed25519_sk",
    "/home/op/.ssh/id_ecdsa_sk",
  ]);
  assert.equal(endpoint.knownHosts[0], "/home/op/.ssh/known_hosts");
});

Deno.test("the config's settings come before ssh_config's", async () => {
  const options: SshOptions = {
    hostname: ["%h.example"],
    user: ["them"],
    port: ["2200"],
    identityfile: ["~/keys/%r"],
    connecttimeout: ["3"],
    identityagent: ["none"],
  };
  const theirs = await found("db", {}, { db: options });
  assert.deepEqual(
    [
      theirs.host,
      theirs.user,
      theirs.port,
      theirs.connectTimeoutMs,
      theirs.agent,
      theirs.identities[0]?.path,
    ],
    ["db.example", "them", 2200, 3_000, undefined, "/home/op/keys/them"],
  );
  const ours = await found("db", {
    user: "us",
    port: 2,
    identityFiles: ["/k"],
    connectTimeoutMs: 5,
    knownHosts: ["~/kh"],
  }, {
    db: options,
  });
  assert.deepEqual([ours.user, ours.port, ours.connectTimeoutMs, ours.knownHosts], ["us", 2, 5, [
    "/home/op/kh",
  ]]);
  assert.deepEqual(ours.identities.slice(0, 2), [
    { path: "/k", from: "settings" },
    { path: "/home/op/keys/us", from: "sshConfig" },
  ]);
});

Deno.test("IdentitiesOnly accepts both `yes` and `true`", async () => {
  for (const [word, on] of [["yes", true], ["true", true], ["no", false]] as const) {
    assert.equal((await found("db", {}, { db: { identitiesonly: [word] } })).identitiesOnly, on);
  }
});

Deno.test("jump hosts keep their order and their own settings, and `none` overrides ssh_config", async () => {
  const options = { db: { proxyjump: ["a,b:2200"] }, a: { user: ["for-a"], hostname: ["10.0.0.1"] } };
  const endpoint = await found("db", { port: 7, identityFiles: ["/k"] }, options);
  const [b, a] = [endpoint.jump, endpoint.jump?.jump];
  assert.deepEqual([b?.host, b?.port, b?.user, b?.identities[0]?.path], ["b", 2200, "op", "/k"]);
  assert.deepEqual([a?.host, a?.port, a?.user, a?.jump], ["10.0.0.1", 22, "for-a", undefined]);
  assert.equal((await found("db", { jump: "none" }, options)).jump, undefined);
  assert.equal((await found("db", { jump: "c" }, options)).jump?.host, "c");
});

Deno.test("the first jump host's own ProxyJump applies, and a cycle is an error", async () => {
  const chain = { db: { proxyjump: ["a"] }, a: { proxyjump: ["b"] } };
  assert.equal((await found("db", {}, chain)).jump?.jump?.host, "b");
  const circle = await findEndpoint("db", {}, around({ db: { proxyjump: ["a"] }, a: { proxyjump: ["a"] } }));
  assert.ok(isTrouble(circle));
  assert.match(circle.detail, /loop at a/);
});

Deno.test("a ProxyCommand gets OpenSSH's tokens", async () => {
  const options: SshOptions = {
    hostname: ["10.0.0.1"],
    user: ["them"],
    proxycommand: ["nc %h %p %r %n %k 5%%"],
  };
  assert.equal((await found("db", {}, { db: options })).proxy, "nc 10.0.0.1 22 them db db 5%");
  const aliased = { ...options, hostkeyalias: ["alias"] };
  assert.equal(
    (await found("db", { user: "us", port: 7 }, { db: aliased })).proxy,
    "nc 10.0.0.1 7 us db alias 5%",
  );
});

Deno.test("ssh.jump comes before a ProxyCommand, and `none` is no command", async () => {
  const options = { db: { proxycommand: ["nc %h %p"] }, off: { proxycommand: ["None"] } };
  const jumps = await found("db", { jump: "hop" }, options);
  assert.deepEqual([jumps.jump?.host, jumps.proxy], ["hop", undefined]);
  const direct = await found("db", { jump: "none" }, options);
  assert.deepEqual([direct.jump, direct.proxy], [undefined, undefined]);
  assert.equal((await found("off", {}, options)).proxy, undefined);
});

Deno.test("the first hop's own ProxyCommand counts, those of later hops do not", async () => {
  const proxied = { proxycommand: ["via %h"] };
  const endpoint = await found("db", { jump: "a,b" }, { db: proxied, a: proxied, b: proxied });
  assert.deepEqual([endpoint.proxy, endpoint.jump?.proxy, endpoint.jump?.jump?.proxy], [
    undefined,
    undefined,
    "via a",
  ]);
});

Deno.test("a ProxyCommand that cannot be used is refused with the reason", async () => {
  const refusal = async (options: SshOptions, host = "db", settings: SshSettings = {}) => {
    const trouble = await findEndpoint(host, settings, around({ [host]: options }));
    assert.ok(isTrouble(trouble), JSON.stringify(trouble));
    return trouble.detail;
  };
  const passing = { proxycommand: ["nc -F %h"], proxyusefdpass: ["yes"] };
  assert.match(await refusal(passing, "db", { client: "built-in" }), /ProxyUseFdpass/);
  assert.match(await refusal({ proxycommand: ["-"] }), /"-"/);
  assert.match(await refusal({ proxycommand: ["nc %h %d"] }), /unknown token %d/);
  assert.match(await refusal({ proxycommand: ["nc %h %p"] }, "a;reboot"), /%h would be "a;reboot"/);
  assert.match(await refusal({ proxycommand: ["nc %h %r"] }, "db", { user: "`id`" }), /%r would be "`id`"/);
  assert.equal((await found("db", { user: "a;b" }, { db: { proxycommand: ["nc %h"] } })).proxy, "nc db");
});

Deno.test("an unparsable jump host is an error", async () => {
  const hop = await findEndpoint("db", { jump: "a:b:c" }, around());
  assert.ok(isTrouble(hop) && /cannot read "a:b:c" as a hop/.test(hop.detail));
});

/** Runs a test while HOME is a folder with these files under `.ssh`. */
async function withHome(files: Readonly<Record<string, string>>, test: () => Promise<void>): Promise<void> {
  using home = tempFolder(files, ".ssh");
  const before = Deno.env.get("HOME");
  Deno.env.set("HOME", home.path);
  await test().finally(() => before === undefined ? Deno.env.delete("HOME") : Deno.env.set("HOME", before));
}

Deno.test("ssh_config is found by HOME with its includes, and a recursive Include terminates", () =>
  withHome({
    config: "Include conf.d/*.conf\nInclude ~/.ssh/none\n",
    "conf.d/a.conf": "Host db\n User included\nInclude conf.d/a.conf\n",
    "conf.d/ignored": "Port 1\n",
  }, async () => {
    const options = await readSurroundings().options("db");
    assert.ok(!isTrouble(options));
    assert.deepEqual([options.user, options.port], [["included"], undefined]);
  }));

Deno.test("Match blocks are evaluated by the OpenSSH client", () =>
  withHome({ config: "Match host db*\n User matched\n ProxyJump a,b\nHost *\n Port 2222\n" }, async () => {
    const { options } = readSurroundings();
    const [db, other] = [await options("db1"), await options("other")];
    assert.ok(!isTrouble(db) && !isTrouble(other));
    assert.deepEqual([db.user, db.port, db.proxyjump], [["matched"], ["2222"], ["a,b"]]);
    assert.notDeepEqual(other.user, ["matched"]);
  }));

for (const criteria of ["final host db*", "final all"]) {
  Deno.test(`the settings under "Match ${criteria}" apply`, () =>
    withHome({ config: `Match ${criteria}\n Port 2222\n` }, async () => {
      const options = await readSurroundings().options("db1");
      assert.ok(!isTrouble(options));
      assert.deepEqual(options.port, ["2222"]);
    }));
}

Deno.test("a Match block that only selects the SSH client changes neither user nor keys", () =>
  withHome({ config: "Match host db*\n CertificateFile /c\nHost *\n Port 2222\n" }, async () => {
    const { options } = readSurroundings();
    const [db, other] = [await options("db1"), await options("other")];
    assert.ok(!isTrouble(db) && !isTrouble(other));
    assert.deepEqual([db.certificatefile, other.certificatefile], [["/c"], undefined]);
    assert.deepEqual([db.user, db.identityfile, db.port], [undefined, undefined, ["2222"]]);
  }));

for (const pattern of ["conf.d/[0-9]*.conf", "conf.d/[!a-z]?-*", "c*/[[:digit:]]*", "conf.d/10\\-db.conf"]) {
  Deno.test(`Include ${pattern} reads the files that OpenSSH reads`, () =>
    withHome({
      config: `Include $HOME/.ssh/${pattern}\n`,
      "conf.d/.00-hidden.conf": "User hidden\n",
      "conf.d/10-db.conf": "Host db\n User included\n",
    }, async () => {
      const home = Deno.env.get("HOME") ?? "";
      const config = `${home}/.ssh/config`;
      Deno.writeTextFileSync(config, Deno.readTextFileSync(config).replace("$HOME", home));
      const options = await readSurroundings().options("db");
      assert.ok(!isTrouble(options));
      assert.deepEqual(options.user, ["included"]);
    }));
}

Deno.test("the tokens of ProxyJump describe the destination, also for a hop's own ProxyJump", async () => {
  const { jump } = await found("db", {}, {
    db: { user: ["ops@corp"], port: ["2200"], proxyjump: ["%r@%n-gate:%p"] },
    "db-gate": { hostname: ["10.0.0.9"], proxyjump: ["outer.%h"] },
  });
  assert.deepEqual([jump?.user, jump?.host, jump?.port, jump?.jump?.host], [
    "ops@corp",
    "10.0.0.9",
    2200,
    "outer.10.0.0.9",
  ]);
});

/** The endpoint of a host, with this text as the user's ssh_config. */
async function resolved(config: string, host: string, settings: SshSettings = {}) {
  using home = tempFolder({ config }, ".ssh");
  const endpoint = await findEndpoint(host, settings, readSurroundings(home.path));
  assert.ok(!isTrouble(endpoint), JSON.stringify(endpoint));
  const keys = endpoint.identities.filter(({ from }) => from === "sshConfig").map(({ path }) => path);
  return { ...endpoint, keys, home: home.path };
}

Deno.test("Match and the tokens of ssh_config see the user and the port of the config", async () => {
  const config = 'Match user ops\n IdentityFile /k/ops\n UserKnownHostsFile "/known hosts/%r-%p" /other\n';
  const { keys, knownHosts } = await resolved(config, "db", { user: "ops", port: 2222 });
  assert.deepEqual([keys, knownHosts.slice(0, 2)], [["/k/ops"], ["/known hosts/ops-2222", "/other"]]);
  assert.deepEqual((await resolved(config, "db", { user: "other" })).keys, []);
});

for (
  const cause of [
    "Match final all\n GSSAPIAuthentication no",
    "Match final\n SendEnv A",
    "CanonicalizeHostname yes",
  ]
) {
  Deno.test(`a block for the HostName applies after ${cause.split("\n")[0]}`, async () => {
    const config =
      `Host db\n HostName 127.0.0.9\nHost *\n${cause}\nHost 127.0.0.*\n IdentityFile /k/net\n User net\n`;
    const { host, user, keys } = await resolved(config, "db");
    assert.deepEqual([host, user, keys], ["127.0.0.9", "net", ["/k/net"]]);
    assert.equal((await resolved(config, "127.0.1.1", { user: "ops", jump: "db" })).jump?.user, "net");
  });
}

Deno.test("an unrelated Match block changes neither the login on a jump host nor the default files", async () => {
  const local = userInfo().username;
  const config = `Match host other\n Port 1\nHost own\n User ${local}\n`;
  const { jump, keys, knownHosts, home } = await resolved(config, "db", { user: "ops", jump: "own,gate" });
  assert.deepEqual([jump?.user, jump?.jump?.user], ["ops", local]);
  assert.deepEqual([keys, knownHosts[0]], [[], `${home}/.ssh/known_hosts`]);
});
