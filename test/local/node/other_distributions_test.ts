/** The shell functions with programs that behave as those of other distributions do. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { shellFor } from "../../../src/node/shell.ts";
import { sudoAdvice } from "../../../src/ssh/session/exec.ts";
import type { Host } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

const outputOf = async (host: Host, command: string): Promise<string> =>
  (await host.sh(`${shellFor(command, "")}${command}`)).out.trim();

const root = fileURLToPath(new URL("../../../", import.meta.url));
const shellFilesWith = (pattern: RegExp): readonly string[] =>
  ["src/", "plugins/"].flatMap((folder) =>
    readdirSync(root + folder, { recursive: true, encoding: "utf8" }).map((path) => folder + path)
  ).filter((file) => file.endsWith(".sh") && pattern.test(Deno.readTextFileSync(root + file)));

/** A copy of bash that takes /dev/tcp for an ordinary path, as Flatcar's does. */
function installBashWithoutNetwork(host: Host): void {
  const bash = Buffer.from(Deno.readFileSync("/bin/bash"));
  bash.write("/dev/off", bash.indexOf("/dev/tcp/*/*"));
  Deno.chmodSync(host.write("bin/bash", bash), 0o755);
}

onHost.test("without /dev/tcp perl tests a port, and without both it is neither open nor closed", async (host) => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const test = (address: string): Promise<string> =>
    outputOf(
      host,
      `quorate_is_open ${address} ${listener.addr.port}; open=$?
      (quorate_reaches_one a b ${address}:${listener.addr.port}) >/dev/null && echo $open passes || echo $open refuses`,
    );
  const both = async (): Promise<readonly string[]> => [await test("127.0.0.1"), await test("127.0.0.2")];
  assert.deepEqual(await both(), ["0 passes", "1 refuses"]);
  installBashWithoutNetwork(host);
  assert.deepEqual(await both(), ["0 passes", "1 refuses"]);
  host.program("perl", "exit 127");
  assert.deepEqual(await both(), ["2 passes", "2 passes"]);
});

onHost.test("the program `test` never judges another user's access", async (host) => {
  host.program("test", "exit 1");
  host.write("key", "");
  assert.equal(await outputOf(host, 'quorate_become=env; quorate_lend 5 key; echo "$quorate_lent"'), "key");
  assert.equal(await outputOf(host, "quorate_become=env; quorate_user_can -r none; echo $?"), "1");
  assert.deepEqual(shellFilesWith(/(_become|_as_user|\$rights| --) test -[rwx]/), []);
});

onHost.test("`od` does not have to skip far, and a read after the end of a file fails", async (host) => {
  await host.sh("printf AB >db && truncate -s 5000000001 db && printf CDE >>db");
  assert.equal(await outputOf(host, "quorate_od db 1 -tx1 -N 2"), "42 00");
  host.program("od", 'case "$*" in *-j*) exit 1 ;; esac; exec /usr/bin/od "$@"');
  assert.equal(await outputOf(host, "quorate_od db 5000000001 -tx1 -N 2"), "43 44");
  assert.equal(await outputOf(host, "quorate_od db 6000000000 -tx1 -N 2 || echo fails"), "fails");
});

onHost.test("the advised command writes only sudo settings that visudo knows", async (host) => {
  host.program("sudo", 'exec "$@"');
  const [, command = ""] = sudoAdvice("sudo: a password is required").split("of this user there: ");
  const written = async (code: number): Promise<string> => {
    host.program("visudo", `grep -q requiretty && exit ${code}`);
    await host.sh(`USER=ops; ${command.replaceAll("/etc/sudoers.d/quorate", host.write("sudoers", ""))}`);
    return host.read("sudoers");
  };
  const rule = "ops ALL=(ALL) NOPASSWD: ALL\n";
  assert.equal(await written(1), rule);
  assert.equal(await written(0), `${rule}Defaults:ops !requiretty, !log_input, !log_output\n`);
});

Deno.test("`do case` in a command substitution has patterns that bash 4.4 can parse", () => {
  assert.deepEqual(shellFilesWith(/^(\t+).*\$\(\{?\n(\1\t.*\n)*\1\t.*do case \S+ in [^(]/m), []);
});

onHost.test("without `python3` on the PATH, the Python of RHEL 8's own tools is used", async (host) => {
  const command = 'PATH=$PWD/bin; quorate_find_python; echo "$? $quorate_python"';
  const platform = host.path("bin/platform-python");
  const script = `${shellFor(command, "")}${command}`.replaceAll("/usr/libexec/platform-python", platform);
  const found = async (): Promise<string> => (await host.sh(script)).out.trim();
  assert.equal(await found(), "1");
  host.program("platform-python", "");
  assert.equal(await found(), `0 ${platform}`);
  host.program("python3", "");
  assert.equal(await found(), "0 python3");
  assert.deepEqual(shellFilesWith(/(hash|-v|_become) python3/), []);
});
