import assert from "node:assert/strict";
import { readJoinRecord } from "../../../src/node/join_mark.ts";
import { shellFor } from "../../../src/node/shell.ts";
import type { Host } from "../../unit/node/host.ts";
import { onHost } from "./on_host.ts";

const run = (host: Host, command: string) => host.sh(`${shellFor(command, "")}\n${command}\n`);
const keep = (host: Host) =>
  run(host, `quorate_keep_own_cluster etcd.service metadata ${host.process} ${host.path("data")}`);
const MARK = "quorate_mark metadata witnesses clusterId=c1 witnesses=a2,a3";
const recordOn = async (host: Host) =>
  readJoinRecord((await run(host, "cat /var/lib/quorate/metadata/witnesses")).out).join;

onHost.test("the data of a joiner's own cluster is set aside once, under a name that is never pruned", async (host) => {
  const data = host.path("data");
  await run(host, `mkdir -p ${data} && echo written >${data}/db && ${MARK} servedAlone=yes`);
  assert.equal((await keep(host)).code, 0);
  const { keptIn = "" } = await recordOn(host) ?? {};
  assert.equal(Deno.readTextFileSync(`${keptIn}/db`), "written\n");
  assert.equal((await run(host, `quorate_asides ${data}`)).out, "");
  assert.match((await run(host, `quorate_prune ${data} ${host.process} ${keptIn}`)).err, /was not set aside/);

  await run(host, `echo later >${data}/db`);
  assert.equal((await keep(host)).code, 0);
  assert.equal(Deno.readTextFileSync(`${data}/db`), "later\n");
});

onHost.test("the record of data that an operator has given up ends once that data is kept", async (host) => {
  const data = host.path("data");
  await run(host, `mkdir -p ${data} && echo written >${data}/db && ${MARK} servedAlone=yes givenUp=yes`);
  assert.equal((await recordOn(host))?.isGivenUp, true);
  const [, keptIn] = /^note: the data is kept in (.+)$/m.exec((await keep(host)).out) ?? [];
  assert.equal(Deno.readTextFileSync(`${keptIn}/db`), "written\n");
  assert.equal(await recordOn(host), undefined);
});

onHost.test("data stays in place without the record of an own cluster, and while its process runs", async (host) => {
  const data = host.path("data");
  await run(host, `mkdir -p ${data} && echo written >${data}/db && ${MARK}`);
  assert.equal((await keep(host)).code, 1);
  await run(host, `${MARK} servedAlone=yes`);
  await host.start({ ETCD_DATA_DIR: data });
  assert.equal((await keep(host)).code, 1);
  assert.equal(Deno.readTextFileSync(`${data}/db`), "written\n");
});

onHost.test("an abandoned join loses its record, unless the node has served alone", async (host) => {
  await run(host, `${MARK} && quorate_abandon_join metadata`);
  assert.equal(await recordOn(host), undefined);
  await run(host, `${MARK} servedAlone=yes && quorate_abandon_join metadata`);
  assert.equal((await recordOn(host))?.servedAlone, true);
});

onHost.test("the start of a joiner records its process, and never fails", async (host) => {
  const data = host.path("data");
  const note = `quorate_note_joiner metadata etcd.service ${host.process} ${data}`;
  assert.equal((await run(host, note)).code, 0);
  assert.equal(await recordOn(host), undefined);

  await run(host, `mkdir -p ${data} && ${MARK}`);
  const pid = await host.start({ ETCD_DATA_DIR: data });
  assert.equal((await run(host, note)).code, 0);
  const startTicks = Deno.readTextFileSync(`/proc/${pid}/stat`).split(" ")[21];
  assert.deepEqual((await recordOn(host))?.processes, [`${pid}@${startTicks}`]);
});
