/** Uses `ssh -G` to check how OpenSSH interprets the arguments that Quorate passes. */
import assert from "node:assert/strict";
import { findEndpoint, readSurroundings } from "../../../src/ssh/config/endpoint.ts";
import { masterArgs, masterConfig } from "../../../src/ssh/openssh/arguments.ts";
import { isTrouble } from "../../../src/ssh/trouble.ts";
import type { SshSettings } from "../../../src/ssh/config/settings.ts";

/** The options that `ssh` would connect to a host with, by their names. */
async function optionsOf(config: string, host: string, settings: SshSettings) {
  const home = await Deno.makeTempDir({ prefix: "quorate home " });
  try {
    await Deno.mkdir(`${home}/.ssh`);
    await Deno.writeTextFile(`${home}/.ssh/config`, config);
    const endpoint = await findEndpoint(host, settings, { ...readSurroundings(home), agent: "/run/agent" });
    assert.ok(!isTrouble(endpoint), JSON.stringify(endpoint));
    const place = { socket: `${home}/1`, config: `${home}/1.conf` };
    const via = endpoint.jump && { socket: `${home}/2`, config: `${home}/2.conf` };
    await Deno.writeTextFile(
      place.config,
      masterConfig(endpoint, home, { connect: 7, alive: 3 }, ["/k/default"]),
    );
    const [, ...args] = masterArgs(endpoint, place, via);
    const { success, stdout, stderr } = await new Deno.Command("ssh", { args: ["-G", ...args] }).output();
    assert.ok(success, new TextDecoder().decode(stderr));
    const lines = new TextDecoder().decode(stdout).replaceAll(home, "~").trimEnd().split("\n");
    return (name: string) =>
      lines.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length + 1)).join(
        "; ",
      );
  } finally {
    await Deno.remove(home, { recursive: true });
  }
}

const CONFIG = `Host db
  HostName 10.0.0.1
  User them
  IdentityFile /k/theirs
  ControlMaster auto
  ControlPersist yes
  ControlPath /tmp/of-the-user
  ForwardAgent yes
  StrictHostKeyChecking no
  BatchMode no
Host jumps
  ProxyJump hop
`;

Deno.test("OpenSSH follows ssh_config, except for settings that would share the connection", async () => {
  const option = await optionsOf(CONFIG, "db", {});
  assert.deepEqual(
    ["hostname", "user", "port", "identityfile", "identityagent"].map(option),
    ["10.0.0.1", "them", "22", "/k/theirs; /k/default", "/run/agent"],
  );
  assert.equal(option("userknownhostsfile"), "~/.ssh/known_hosts ~/.ssh/known_hosts2");
  assert.deepEqual(
    ["controlpath", "controlpersist", "forwardagent", "stricthostkeychecking", "batchmode"].map(option),
    ["~/1", "no", "no", "true", "yes"],
  );
  assert.deepEqual(["connecttimeout", "serveraliveinterval", "serveralivecountmax"].map(option), [
    "7",
    "3",
    "2",
  ]);
});

Deno.test("the config's settings come before ssh_config's", async () => {
  const option = await optionsOf(CONFIG, "db", {
    user: "us",
    port: 2200,
    identityFiles: ["/k/100% ours"],
    knownHosts: ["/k/known hosts"],
  });
  assert.deepEqual(["hostname", "user", "port"].map(option), ["10.0.0.1", "us", "2200"]);
  assert.match(option("identityfile"), /^\/k\/100%% ours; \/k\/theirs/);
  assert.match(option("userknownhostsfile"), /^"?\/k\/known hosts"?$/);
  assert.equal(option("globalknownhostsfile"), "/dev/null");
});

Deno.test("OpenSSH reaches a jump host by its own connection, and `jump: none` disables jumps", async () => {
  const jumps = await optionsOf(CONFIG, "jumps", {});
  assert.match(jumps("proxycommand"), /^ssh -F none -S .*ProxyCommand=false -W '\[%h\]:%p' -- hop$/);
  assert.equal(jumps("proxyjump"), "");
  const direct = await optionsOf(CONFIG, "jumps", { jump: "none" });
  assert.deepEqual([direct("proxycommand"), direct("proxyjump")].map((one) => one || "none"), [
    "none",
    "none",
  ]);
});

Deno.test("Quorate's defaults do not hide the known_hosts file that ssh finds in its second pass", async () => {
  const config = "Host db\n HostName 10.0.0.1\nMatch final all\nHost 10.0.0.*\n UserKnownHostsFile /k/net\n";
  assert.equal((await optionsOf(config, "db", {}))("userknownhostsfile"), "/k/net");
});
