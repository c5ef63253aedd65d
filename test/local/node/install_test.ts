/**
 * Tests how binaries are installed while the service keeps running. The installation runs in a temporary unit
 * that cleans up after itself.
 */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

/**
 * A fake systemctl. It runs a unit of `Type=oneshot` as systemd does, and reads `RefuseManualStop` from the
 * drop-in.
 */
const systemctl = {
  start: `
    unit=$root/run/$3
    $(sed -n 's/^ExecStart=//p' "$unit"); code=$?
    $(sed -n 's/^ExecStopPost=-//p' "$unit")
    exit $code`,
  show: `
    case "$*" in *PartOf*) shift 6; for unit; do cat "$root/part-of/$unit" 2>/dev/null; done; exit 0 ;; esac
    echo LoadState=loaded; cat $root/run/etcd.service.d/*.conf 2>/dev/null || echo RefuseManualStop=no; exit`,
};

async function installing(
  work: (host: Host, install: (how: string) => ReturnType<Host["sh"]>) => Promise<void>,
): Promise<void> {
  await using host = new Host();
  host.onSystemctl(systemctl);
  const settings = host.write("etc/default", "ETCD_NAME=n1\n");
  const install = (how: string) => {
    const command = `quorate_install etcd.service ${settings} '${how}'`;
    return host.sh(`${shellFor(command, "")}\n${command}`);
  };
  await work(host, install);
  assert.deepEqual([host.list("run"), host.list("state")], [[], []], "nothing is left");
}

Deno.test("an install command can neither restart the service nor change its settings", () =>
  installing(async (host, install) => {
    const seen = host.path("seen");
    const { code, err } = await install(
      `cat ${host.path("run")}/etcd.service.d/*.conf >${seen}; echo new >etc/default`,
    );
    assert.deepEqual([code, err], [0, ""]);
    assert.match(host.read("seen"), /^RefuseManualStop=yes$/m);
    assert.equal(host.read("etc/default"), "ETCD_NAME=n1\n");
  }));

Deno.test("the targets that the service is part of refuse a stop during the installation, too", () =>
  installing(async (host, install) => {
    host.write("part-of/etcd.service", "PartOf=inner.target\nBindsTo=srv.mount\n");
    host.write("part-of/inner.target", "PartOf=outer.target etcd.service\nBindsTo=\n");
    const { code, err } = await install(
      `cd ${host.path("run")}; grep -l RefuseManualStop=yes */*.conf | cut -d / -f 1 >${host.path("seen")}`,
    );
    assert.deepEqual([code, err], [0, ""]);
    assert.equal(host.read("seen"), "etcd.service.d\ninner.target.d\nouter.target.d\n");
  }));

Deno.test("a failed install command is reported with its output", () =>
  installing(async (_, install) => {
    const { code, err } = await install("echo dpkg: error >&2; exit 2");
    assert.deepEqual([code, err], [1, "dpkg: error\n"]);
  }));

Deno.test("each package file is installed with its own package manager", () =>
  installing(async (host, install) => {
    for (const name of ["apt-get", "rpm"]) host.program(name, `echo "$*" >${host.path(`${name}.said`)}\n`);
    host.write("deb/etcd.deb", "");
    host.write("rpm/etcd.rpm", "");
    host.write("none/etcd.tar.gz", "");
    assert.equal((await install(host.path("deb"))).code, 0);
    assert.match(host.read("apt-get.said"), /--no-remove .* install \S+\/deb\/etcd\.deb$/m);
    assert.equal((await install(host.path("rpm"))).code, 0);
    assert.match(host.read("rpm.said"), /^-U --oldpackage .*\/rpm\/etcd\.rpm$/m);
    assert.match((await install(host.path("none"))).err, /there is no package in/);
  }));

onHost.test("a node without room for another version says so before anything is installed", async (host) => {
  const room = async (blocks: number) => {
    host.program("stat", `echo ${blocks} 4096\n`);
    const command = `quorate_room n1 ${host.path("bin")}`;
    return await host.sh(`${shellFor(command, "")}\n${command}`);
  };
  assert.equal((await room(100_000)).code, 0);
  assert.match(
    (await room(1_000)).err,
    /^quorate-refuses\nn1 has 3 MB free in \S+bin, and .*\nfree some space on n1/,
  );
});
