/** Tests how etcd's binaries are swapped on a node, including interruptions at any point. */
import assert from "node:assert/strict";
import { etcdShell } from "../../../../plugins/etcd/shell.ts";
import { shellFor } from "../../../../src/node/shell.ts";
import { Host } from "../../../unit/node/host.ts";

const says = (version: string): string => `#!/bin/sh\necho "etcd Version: ${version}"\n`;

/** A host with an archive of 3.6.17, and with etcd and etcdctl of 3.5.33. */
async function upgraded(
  work: (on: {
    readonly host: Host;
    readonly sh: (command: string) => Promise<{ readonly code: number; readonly err: string }>;
    readonly versions: () => Promise<string>;
  }) => Promise<void>,
): Promise<void> {
  await using host = new Host();
  for (const name of ["etcd", "etcdctl"]) host.program(name, says("3.5.33"));
  for (const name of ["etcd", "etcdctl", "etcdutl"]) {
    Deno.chmodSync(host.write(`new/etcd-v3.6.17-linux-amd64/${name}`, says("3.6.17")), 0o755);
  }
  const sh = (command: string) => host.sh(`${shellFor(command, etcdShell)}\n${command}`);
  await host.sh("tar -czf a.tar.gz -C new .");
  const versions = async () =>
    (await host.sh(
      "for p in etcd etcdctl etcdutl; do [ ! -e bin/$p ] || bin/$p; done | cut -d ' ' -f 3 | xargs",
    )).out.trim();
  await work({ host, sh, versions });
}
/** A process of the installed etcd with this data directory. */
function runs(host: Host, data: string): AsyncDisposable {
  const program = host.path("bin/etcd");
  if (host.read("bin/etcd").startsWith("#!")) Deno.copyFileSync("/bin/sleep", program);
  const env = { ETCD_DATA_DIR: host.path(data) };
  const etcd = new Deno.Command(program, { args: ["600"], env, stdout: "null" }).spawn();
  return {
    async [Symbol.asyncDispose]() {
      etcd.kill("SIGKILL");
      await etcd.status;
    },
  };
}
const install = (host: Host, version = "3.6.17") =>
  `etcd_install etcd.service ${host.path("data")} ${host.path("bin/etcd")} ${version} ${
    host.path("a.tar.gz")
  }`;

Deno.test("an installation replaces etcd's binaries, keeps the former ones, and restarts nothing", () =>
  upgraded(async ({ host, sh, versions }) => {
    assert.deepEqual((await sh(install(host))).err, "");
    assert.equal(await versions(), "3.6.17 3.6.17 3.6.17");
    assert.deepEqual(host.calls(), []);
    assert.ok(host.list("bin").includes("etcd.quorate-former"));
    assert.equal((await sh(install(host))).code, 0, "twice is once");
    assert.equal((await sh(`etcd_put_back etcd.service ${host.path("bin/etcd")} "3.6.17 11"`)).code, 0);
    assert.equal(host.read("bin/etcd.quorate-failed"), "3.6.17 11\n");
    assert.equal(await versions(), "3.5.33 3.5.33 3.6.17", "what was not there before harms nobody");
    assert.ok(host.calls().includes("restart -- etcd.service"));
  }));

Deno.test("the former binary is not restored under a member that serves again or is about to", () =>
  upgraded(async ({ host, sh, versions }) => {
    assert.equal((await sh(install(host))).code, 0);
    const putBack = `etcd_put_back_unless_up etcd.service ${host.path("bin/etcd")} "3.6.17 11"`;
    host.unit({ ActiveState: "active" });
    assert.deepEqual([(await sh(putBack)).code, host.calls()], [0, []]);
    host.unit({ ActiveState: "activating", MainPID: String(await host.start()) });
    const elects = `(sleep 1; sed -i s/activating/active/ ${host.path("unit")}) &`;
    assert.deepEqual([(await sh(`${elects} ${putBack}`)).code, host.calls()], [0, []]);
    host.unit({});
    assert.match((await sh(putBack)).err, /systemd does not answer/);
    assert.deepEqual([await versions(), host.calls()], ["3.6.17 3.6.17 3.6.17", []]);
    host.unit({ ActiveState: "failed" });
    await sh(putBack);
    assert.ok(host.calls().includes("restart -- etcd.service"));
    assert.equal(await versions(), "3.5.33 3.5.33 3.6.17");
  }));

Deno.test("the binary of an interrupted installation is not taken for the former binary", () =>
  upgraded(async ({ host, sh, versions }) => {
    host.write("bin/etcdctl", says("3.6.17"));
    host.write("bin/etcdctl.quorate-former", says("3.5.33"));
    assert.equal((await sh(install(host))).code, 0);
    assert.equal(await versions(), "3.6.17 3.6.17 3.6.17");
    assert.equal(host.read("bin/etcdctl.quorate-former"), says("3.5.33"));
    assert.equal((await sh(`etcd_clean metadata ${host.path("bin/etcd")}`)).code, 0);
    assert.deepEqual(host.list("bin").filter((name) => name.includes("quorate")), []);
  }));

Deno.test("an install command that overwrites binaries in place does not change the kept copies", () =>
  upgraded(async ({ host, sh, versions }) => {
    const tool = host.path("bin/etcdctl");
    assert.equal((await sh(`etcd_keep ${tool} copy && echo new >${tool}`)).code, 0);
    assert.match(host.read("bin/etcdctl.quorate-former"), /3\.5\.33/);
    assert.equal((await sh(`etcd_give_up etcd.service ${host.path("bin/etcd")}`)).code, 0);
    assert.equal(await versions(), "3.5.33 3.5.33");
    assert.deepEqual(host.calls(), [], "nothing is restarted");
  }));

Deno.test("a program that another service runs as well is not replaced", () =>
  upgraded(async ({ host, sh }) => {
    await using _etcd = runs(host, "data");
    await using _other = runs(host, "events");
    const { code, err } = await sh(install(host));
    assert.equal(code, 1);
    assert.match(err, /another service runs \S+\/bin\/etcd as well \(pid \d+\)/);
    assert.deepEqual(host.list("bin").filter((name) => name.includes("quorate")), []);
  }));

Deno.test("the running binary is kept as the former one, even after two other installations", () =>
  upgraded(async ({ host, sh, versions }) => {
    await using _etcd = runs(host, "data");
    assert.deepEqual(await sh(install(host)).then(({ code, err }) => [code, err]), [0, ""]);
    host.write("new/etcd-v3.6.17-linux-amd64/etcd", says("3.6.18"));
    await host.sh("tar -czf a.tar.gz -C new .");
    assert.equal((await sh(install(host, "3.6.18"))).code, 0);
    assert.equal(await versions(), "3.6.18 3.6.17 3.6.17");
    assert.equal((await host.sh("cmp bin/etcd.quorate-former /bin/sleep")).code, 0);
  }));

Deno.test("an archive for another version or architecture changes nothing", () =>
  upgraded(async ({ host, sh, versions }) => {
    const { code, err } = await sh(install(host, "3.7.4"));
    assert.equal(code, 1);
    assert.match(err, /does not run here \(\w+\), or holds another version: etcd Version: 3\.6\.17/);
    host.write("a.tar.gz", "no archive");
    assert.match((await sh(install(host))).err, /cannot unpack/);
    assert.equal(await versions(), "3.5.33 3.5.33");
    assert.deepEqual(host.list("bin").filter((name) => name.includes("quorate")), []);
  }));

Deno.test("a link is not replaced by a binary if the unit starts its target by another path", () =>
  upgraded(async ({ host, sh }) => {
    await using _etcd = runs(host, "data");
    Deno.symlinkSync(host.path("bin/etcd"), host.path("etcd"));
    const link = install(host).replace(host.path("bin/etcd"), host.path("etcd"));
    const { code, err } = await sh(link);
    assert.equal(code, 1);
    assert.match(
      err,
      /etcd\.service runs \S+\/bin\/etcd, and options\.binary is \S+\/etcd: name the program/,
    );
    assert.deepEqual(host.list("bin").filter((name) => name.includes("quorate")), []);
  }));

Deno.test("a binary is replaced even if the unit reaches it through several links", () =>
  upgraded(async ({ host, sh }) => {
    host.write("opt/etcd-3.5.33/none", "");
    Deno.copyFileSync("/bin/sleep", host.path("opt/etcd-3.5.33/etcd"));
    Deno.symlinkSync("etcd-3.5.33", host.path("opt/etcd"));
    Deno.symlinkSync("../opt/etcd/etcd", host.path("opt/link"));
    Deno.removeSync(host.path("bin/etcd"));
    Deno.symlinkSync(host.path("opt/link"), host.path("bin/etcd"));
    await using _etcd = runs(host, "data");
    for (const binary of ["opt/etcd/etcd", "opt/link"]) {
      const can = `etcd_exchangeable etcd.service ${host.path("data")} ${host.path(binary)}`;
      assert.deepEqual(await sh(can).then(({ code, err }) => [code, err]), [0, ""]);
    }
  }));

Deno.test("a version that an operator installed causes a restart only if the unit would start it", () =>
  upgraded(async ({ host, sh }) => {
    await using _etcd = runs(host, "data");
    const other = host.path("opt/etcd");
    Deno.chmodSync(host.write("opt/etcd", says("3.6.17")), 0o755);
    const of = (binary: string) => sh(`etcd_install etcd.service ${host.path("data")} ${binary} 3.6.17`);
    const starts = (path: string) => host.unit({ ExecStart: `{ path=${path} ; argv[]=${path} ; pid=0 }` });
    for (const path of [other, host.path("bin/start-etcd")]) {
      starts(path);
      assert.equal((await of(other)).code, 0, "the unit has changed, or starts a script");
    }
    starts(host.path("bin/etcd"));
    assert.match(
      (await of(other)).err,
      /etcd\.service starts \S+\/bin\/etcd, and options\.binary is \S+\/opt\/etcd:/,
    );
    // Replace the binary of the running process with a link to the other file.
    Deno.removeSync(host.path("bin/etcd"));
    Deno.symlinkSync(other, host.path("bin/etcd"));
    for (const binary of [other, host.path("bin/etcd")]) assert.equal((await of(binary)).code, 0);
  }));

Deno.test("an install command that retargets links is reverted by the former version's command", () =>
  upgraded(async ({ host, sh }) => {
    const etcd = host.path("opt/etcd");
    const program = (folder: string, version: string) =>
      Deno.chmodSync(host.write(`opt/${folder}/etcd`, says(version)), 0o755);
    const does = 'quorate_installed() { :; }; quorate_install() { eval "$3"; }; ';
    const installed = async () => (await host.sh(`${etcd} --version`)).out.trim();
    const goes = async (binary: string, how: (version: string) => string) => {
      const [next, former] = [how("3.6.17"), how("3.5.33")];
      const by = `etcd_install_by etcd.service ${host.path("data")} ${binary} 3.6.17 ${host.path("env")}`;
      assert.deepEqual(await sh(`${does}${by} '${next}' '${former}'`).then((r) => [r.code, r.err]), [0, ""]);
      assert.equal((await host.sh(`${binary}.quorate-former --version`)).out.trim(), "etcd Version: 3.5.33");
      const back = `etcd_put_back etcd.service ${binary} '3.6.17 x' ${host.path("env")} '${former}'`;
      assert.equal(
        (await sh(`${does}quorate_restart() { ${binary} --version >${host.path("ran")}; }; ${back}`)).code,
        0,
      );
      assert.equal(host.read("ran"), "etcd Version: 3.5.33\n", "before the restart");
      assert.ok(!host.list("opt/3.5.33").includes("etcd.quorate-former"));
    };
    for (const version of ["3.5.33", "3.6.17"]) program(version, version);
    // The folder is a link.
    Deno.symlinkSync("3.5.33", etcd);
    await goes(`${etcd}/etcd`, (version) => `ln -sfn ${version} ${etcd}`);
    assert.equal(Deno.readLinkSync(etcd), "3.5.33");
    assert.equal(host.read("opt/3.6.17/etcd"), says("3.6.17"), "the other folder is as it was");
    // The binary is a link to a file that the installation replaces.
    Deno.removeSync(etcd);
    program("now", "3.5.33");
    Deno.symlinkSync("now/etcd", etcd);
    await goes(etcd, (version) => `install ${host.path("opt")}/${version}/etcd ${host.path("opt/now/etcd")}`);
    assert.equal(Deno.readLinkSync(etcd), "now/etcd");
    assert.equal(await installed(), "etcd Version: 3.5.33");
  }));

Deno.test("an install command that was interrupted after moving a link can still be reverted", () =>
  upgraded(async ({ host, sh }) => {
    const etcd = host.path("opt/etcd");
    Deno.chmodSync(host.write("opt/3.6.17/etcd", says("3.6.17")), 0o755);
    host.write("opt/3.5.33/etcd.quorate-former", says("3.5.33"));
    Deno.copyFileSync("/bin/sleep", host.path("opt/3.5.33/etcd"));
    Deno.removeSync(host.path("bin/etcd"));
    Deno.symlinkSync(`${etcd}/etcd`, host.path("bin/etcd"));
    Deno.symlinkSync("3.5.33", etcd);
    await using _etcd = runs(host, "data");
    Deno.removeSync(etcd);
    Deno.symlinkSync("3.6.17", etcd);
    const next = `etcd_install etcd.service ${host.path("data")} ${etcd}/etcd 3.6.17`;
    assert.deepEqual(await sh(next).then(({ code, err }) => [code, err]), [0, ""]);
    assert.equal(host.read("opt/3.6.17/etcd.quorate-former"), says("3.5.33"));
  }));

Deno.test("an install command that does not change the unit's binary is reverted", () =>
  upgraded(async ({ host, sh }) => {
    const etcd = host.path("opt/etcd");
    Deno.chmodSync(host.write("opt/3.6.17/etcd", says("3.6.17")), 0o755);
    host.write("opt/3.5.33/none", "");
    Deno.copyFileSync("/bin/sleep", host.path("opt/3.5.33/etcd"));
    Deno.removeSync(host.path("bin/etcd"));
    Deno.symlinkSync("../opt/3.5.33/etcd", host.path("bin/etcd"));
    Deno.symlinkSync("3.5.33", etcd);
    await using _etcd = runs(host, "data");
    host.unit({ ExecStart: `{ path=${host.path("bin/etcd")} ; argv[]=etcd ; pid=0 }` });
    const does = 'quorate_installed() { :; }; quorate_install() { eval "$3"; }; ';
    const by = `etcd_install_by etcd.service ${host.path("data")} ${etcd}/etcd 3.6.17 ${host.path("env")}`;
    const [next, former] = ["3.6.17", "3.5.33"].map((version) => `'ln -sfn ${version} ${etcd}'`);
    const { code, err } = await sh(`${does}${by} ${next} ${former}`);
    assert.equal(code, 1);
    assert.match(err, /etcd\.service starts \S+\/bin\/etcd, and options\.binary is \S+\/opt\/etcd\/etcd:/);
    assert.equal(Deno.readLinkSync(etcd), "3.5.33");
  }));

Deno.test("the upgrade to 3.6 is refused for data with v2 keys or with a member marked as removed", () =>
  upgraded(async ({ host, sh }) => {
    host.write("data/member/snap/db", "\0\x01a2removed\0");
    host.write("data/member/wal/0.wal", "");
    const check = (...ids: readonly string[]) =>
      sh(`etcd_check_data n1 ${host.path("data")} ${ids.join(" ")}`);
    host.program(
      "etcdutl",
      'case $* in *--help) echo --data-dir ;; *) echo "$* $(pwd -P)" >>"$0.calls" ;; esac\n',
    );
    assert.deepEqual(await check("a1", "a3").then(({ code, err }) => [code, err]), [0, ""]);
    assert.match(
      host.read("bin/etcdutl.calls"),
      /^check v2store --data-dir \/proc\/self\/cwd .*\.quorate-v2\/data\n$/,
      "a copy is read",
    );
    host.program(
      "stat",
      `[ "$1" = -f ] || exec /usr/bin/stat "$@"\necho "$(cat ${host.path("free")}) 1048576"\n`,
    );
    host.write("free", "200");
    host.program("du", "echo 64 total\n");
    assert.match((await check("a1")).err, /^quorate-refuses\nn1 has 200 MB free in .*\/, .* takes 64 MB/);
    host.write("free", "264");
    assert.equal((await check("a1")).code, 0);
    assert.match(
      (await check("a1", "a2")).err,
      /^quorate-refuses\netcd 3\.6 on n1 would take the member a2 for removed/,
    );
    host.program(
      "etcdutl",
      "case $* in *--help) echo --data-dir ;; *) echo 'detected custom content'; exit 1 ;; esac\n",
    );
    assert.match((await check("a1")).err, /would not start on n1: detected custom content/);
    host.program("etcdutl.quorate-former", host.read("bin/etcdutl").slice("#!/bin/sh\n".length));
    host.program("etcdutl", "echo unknown command; exit 1\n");
    assert.equal((await check("a1")).code, 1, "the former one is asked, if it is there");
    Deno.removeSync(host.path("bin/etcdutl.quorate-former"));
    assert.equal((await check("a1")).code, 0, "later versions do not have the check");
    assert.deepEqual(host.list(".").filter((name) => name.startsWith(".")), [], "nothing is left");
  }));
