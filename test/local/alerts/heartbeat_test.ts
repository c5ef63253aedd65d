import assert from "node:assert/strict";
import { sendHeartbeat } from "../../../src/alerts/heartbeat.ts";
import { servicePaths } from "../../../src/state/paths.ts";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";
import { monitor } from "./monitor.ts";

const LIMIT_MS = 60_000;

const answers = [
  { monitor: "Healthchecks.io accepts", body: "OK", status: 200, requests: 1, error: undefined },
  { monitor: "Uptime Kuma accepts", body: '{"ok":true}', status: 200, requests: 1, error: undefined },
  {
    monitor: "Healthchecks.io ignores",
    body: "OK (not found)",
    status: 200,
    requests: 1,
    error: "ignored the request: not found",
  },
  { monitor: "a monitor rejects", body: '{"ok":false}', status: 404, requests: 1, error: "answered 404" },
  { monitor: "a proxy redirects", body: "", status: 302, requests: 1, error: "answered 302" },
  { monitor: "a proxy cannot forward", body: "", status: 502, requests: 3, error: "answered 502" },
];

for (const { monitor: subject, body, status, requests, error } of answers) {
  Deno.test(`sendHeartbeat() reports the result of a request that ${subject}`, async () => {
    await using server = monitor(() => new Response(body, { status, headers: { location: "/login" } }));
    const result = await sendHeartbeat(`${server.url}/api/push/t0ken?status=up&msg=OK&ping=`, LIMIT_MS);
    assert.equal(result, error && `the heartbeat monitor at ${new URL(server.url).host} ${error}`);
    assert.deepEqual(server.heartbeats, Array(requests).fill("GET /api/push/t0ken?status=up&msg=OK&ping="));
  });
}

emptyFolder.test("apply requests the heartbeat once after a pass, and other commands do not", async ({ run, write }) => {
  await using server = monitor();
  await write(
    "quorate.yaml",
    `${unreachable}alerts: { heartbeat: "${server.url}/t0ken", command: [/bin/true] }\n`,
  );
  await run("status");
  await run("restart", "metadata");
  assert.deepEqual(server.heartbeats, []);
  await run("apply");
  assert.deepEqual(server.heartbeats, ["GET /t0ken"]);
  assert.match((await run("alert", "--test")).out, /^sent +the heartbeat monitor at 127\.0\.0\.1:\d+$/m);
});

emptyFolder.test("a monitor that hangs causes a warning after the run, and keeps its exit code", async ({ run, write }) => {
  const released = Promise.withResolvers<Response>();
  await using server = monitor(() => released.promise);
  await write(
    "quorate.yaml",
    `${unreachable}alerts: { heartbeat: "${server.url}/t0ken", command: [/bin/true], timeout: 1s }\n`,
  );
  const { code, err } = await run("apply");
  released.resolve(new Response());
  assert.equal(code, 3);
  assert.match(err, /reach[^]*\nquorate: the heartbeat monitor at \S+ did not answer within 1 s\n$/);
});

emptyFolder.test("no output and no history has the path of the heartbeat", async ({ run, write, dir }) => {
  const shown: string[] = [];
  for (const url of ["http://127.0.0.1:1/t0ken", "http://127.0.0.1:1/t0ken2", "127.0.0.1:1/t0ken"]) {
    await write("quorate.yaml", `${unreachable}alerts:\n  command: [/bin/true]\n  heartbeat: ${url}\n`);
    shown.push(JSON.stringify([await run("apply"), await run("validate", "--effective")]));
  }
  shown.push(Deno.readTextFileSync(`${dir}/state/journal.jsonl`));
  assert.match(shown.join(), /was not reached[^]*heartbeat cannot be that[^]*alerts\.heartbeat/);
  assert.doesNotMatch(shown.join(), /t0ken/);
});

emptyFolder.test("a heartbeat that is the only receiver is withheld while no host answers", async ({ run, write }) => {
  await using server = monitor();
  await write("quorate.yaml", `${unreachable}alerts: { heartbeat: "${server.url}/ping" }\n`);
  assert.match(
    (await run("apply")).err,
    /the heartbeat is withheld, because a repair of metadata is blocked/,
  );
  assert.deepEqual(server.heartbeats, []);
});

/** No host answers, so an alert is due. The server rejects the alerts while `rejects()` is true. */
const rejecting = (rejects: () => boolean) =>
  monitor(({ method }) => new Response("OK", { status: method === "POST" && rejects() ? 410 : 200 }));

const configWith = (url: string, alertAfter: string, command = ""): string =>
  unreachable.replace("policy: {", `policy: { alertAfter: ${alertAfter},`) +
  `alerts: { webhook: "${url}/hook", heartbeat: "${url}/ping"${command && `, command: [${command}]`} }\n`;

emptyFolder.test("the heartbeat is withheld until a channel accepts the due alert", async ({ run, write }) => {
  let rejects = true;
  await using server = rejecting(() => rejects);
  await write("quorate.yaml", configWith(server.url, "0s", "/bin/false"));
  assert.match(
    (await run("apply")).err,
    /the heartbeat is withheld, because the alerts of metadata reach nobody/,
  );
  assert.deepEqual(server.heartbeats, []);
  rejects = false;
  await run("apply");
  await run("apply");
  assert.deepEqual(server.heartbeats, ["GET /ping", "GET /ping"]);
});

emptyFolder.test("a receiver that is down for less than policy.alertAfter does not stop the heartbeat", async ({ run, write, dir }) => {
  await using server = rejecting(() => true);
  await write("quorate.yaml", configWith(server.url, "1h"));
  const record = servicePaths(`${dir}/state`, "metadata").alerts;
  const runTwoHoursLater = async (): Promise<string> => {
    const earlier = new Date(Date.now() - 7_200_000).toISOString();
    Deno.writeTextFileSync(
      record,
      Deno.readTextFileSync(record).replaceAll(/\d{4}-[\d-]+T[\d:.]+Z/g, earlier),
    );
    return (await run("apply")).err;
  };
  await run("apply");
  assert.match(await runTwoHoursLater(), /was not sent/);
  assert.equal(server.heartbeats.length, 2);
  assert.match(await runTwoHoursLater(), /withheld/);
  assert.equal(server.heartbeats.length, 2);
});
