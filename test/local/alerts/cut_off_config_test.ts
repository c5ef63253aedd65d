/**
 * Tests the alerts for a config that has lost its end, or its receivers. The hosts are unreachable too, but that raises
 * no alert before `policy.alertAfter`.
 */
import assert from "node:assert/strict";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";
import { monitor } from "./monitor.ts";

const alertsOf = (url: string, more = ""): string => `alerts: { webhook: "${url}/hook"${more} }\n`;

emptyFolder.test("a cut config alerts the lost receivers once, until --config-complete confirms it", async ({ run, write }) => {
  await using server = monitor();
  await write("quorate.yaml", unreachable + alertsOf(server.url));
  await run("apply");
  await write("quorate.yaml", unreachable);
  await run("apply");
  assert.match((await run("apply")).err, /may be truncated/);
  assert.deepEqual(server.kinds(), ["refusal"]);
  assert.match(server.alerts[0]?.text ?? "", /has lost alerts\..*apply metadata --config-complete/);

  await run("apply", "--config-complete");
  assert.doesNotMatch((await run("apply")).err, /truncated/);
  assert.deepEqual(server.kinds(), ["refusal", "recovery"]);
});

emptyFolder.test("a cut within the URL alerts the whole URL, and sends no second alert to the rest of it", async ({ run, write }) => {
  await using server = monitor();
  const whole = `${unreachable}alerts:\n  heartbeat: ${server.url}/beat\n  webhook: ${server.url}/hook\n`;
  await write("quorate.yaml", whole);
  await run("apply");
  await write("quorate.yaml", whole.slice(0, -3));
  await run("apply");
  await run("apply");
  await write("quorate.yaml", whole);
  await run("apply");
  assert.deepEqual(server.alerts.map(({ kind, path }) => [kind, path]), [["refusal", "/hook"], [
    "recovery",
    "/hook",
  ]]);
  assert.equal(server.heartbeats.length, 2);
});

emptyFolder.test("receivers that an edit deletes get one last alert, and are then forgotten", async ({ run, write, dir }) => {
  let isUp = false;
  await using server = monitor(() => new Response("", { status: isUp ? 200 : 400 }));
  await write("quorate.yaml", alertsOf(server.url, ", on: [quorumLost]") + unreachable);
  await run("apply");
  await write("quorate.yaml", unreachable);
  await run("apply");
  isUp = true;
  server.alerts.length = 0;
  await run("apply");
  await run("apply");
  assert.deepEqual(server.kinds(), ["refusal"]);
  assert.match(server.alerts[0]?.text ?? "", /no longer has a receiver/);
  assert.deepEqual([...Deno.readDirSync(`${dir}/state/configs`)], []);
});

emptyFolder.test("a lost service is named, and no host is stopped without it", async ({ run, write }) => {
  await write("quorate.yaml", `${unreachable}  other: { plugin: zookeeper, members: [n1] }\n`);
  await run("apply");
  await write("quorate.yaml", unreachable);
  for (const command of ["maintain", "reboot"]) {
    const { code, err } = await run(command, "n1");
    assert.equal(code, 78, err);
    assert.match(err.replaceAll(/\s+/g, " "), /no longer checks or repairs other\..*--config-complete/);
  }
});
