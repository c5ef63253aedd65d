/** Values that people mean one way are read that way, or get an error that names the cause. */
import assert from "node:assert/strict";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";

const withPolicy = (keys: string): string => unreachable.replace("stabilize: 100ms", keys);

emptyFolder.test("readOnly: no is an error for validate, and the service stays read-only", async ({ run, write }) => {
  for (const word of ["no", "Off", '"false"']) {
    await write("quorate.yaml", withPolicy(`readOnly: ${word}`));
    const { code, err } = await run("validate");
    assert.equal(code, 78);
    assert.match(err, /makes metadata read-only[^]*to allow changes, remove this key/);
  }
  const refused = await run("restart", "metadata");
  assert.equal(refused.code, 3);
  assert.match((refused.out + refused.err).replaceAll(/\s+/g, " "), /"false" \(any text sets readOnly/);
  await write("quorate.yaml", withPolicy("readOnly: no unit"));
  assert.match((await run("validate")).out, /read-only +no unit\n/);
});

emptyFolder.test("a URL with a variable is an error for validate, and holds back only its own alerts", async ({ run, write, dir }) => {
  const paths: string[] = [];
  await using server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, ({ url }) => {
    paths.push(url.replace(origin, ""));
    return new Response();
  });
  const origin: string = `http://127.0.0.1:${server.addr.port}`;
  await write("secrets.env", `CHAT_URL=${origin}/\${TOKEN}\n`);
  for (const variable of ["${TOKEN}", "$TOKEN", "{{token}}"]) {
    const receivers = `{ chat: { webhook: { env: CHAT_URL } }, pager: { webhook: "${origin}/a?$top=%24A" } }`;
    const alerts = `{ webhook: "${origin}/s3cr3t/${variable}", receivers: ${receivers} }`;
    await write("quorate.yaml", `${unreachable}alerts: ${alerts}\n`);
    const [checked, sent] = [
      await run("validate"),
      await run("alert", "--test", "-c", `${dir}/quorate.yaml`),
    ];
    assert.deepEqual([checked.code, sent.code, paths.splice(0)], [78, 1, ["/a?$top=%24A"]]);
    assert.match(checked.err, /this URL has a variable[^]*\{ env: NAME \}/);
    assert.equal(sent.out.match(/the URL has a variable/g)?.length, 2, sent.out);
    assert.doesNotMatch(checked.err + sent.out, /s3cr3t/);
  }
  assert.equal((await run("apply")).code, 3, "the config loads, and only the hosts do not answer");
  await write("quorate.yaml", `${unreachable}alerts: { webhook: { env: CHAT_URL } }\n`);
  assert.match((await run("validate", "-c", `${dir}/quorate.yaml`)).err, /the stored URL has a variable/);
});

emptyFolder.test("a named receiver gets all kinds of alerts, whatever the top-level `on` lists", async ({ run, write, dir }) => {
  const receivers = `receivers: { pager: { command: [/bin/sh, -c, "cat >>'${dir}/paged'"] } }`;
  const config = (top: string): string => `${withPolicy("alertAfter: 0s")}alerts: { ${top}, ${receivers} }\n`;
  await write("quorate.yaml", config("command: [/bin/true], on: [change]"));
  assert.equal((await run("validate")).err, "");
  await run("apply");
  assert.equal(JSON.parse(await Deno.readTextFile(`${dir}/paged`)).kind, "quorumLost");
  await write("quorate.yaml", config("on: [change]"));
  assert.match((await run("validate")).err, /warning: on has no effect/);
});

emptyFolder.test("an invalid window gets an error that names its cause", async ({ run, write }) => {
  const causes = {
    '"02:00-05:00 CET"': /a time zone by its region/,
    '"02:00-05:00 +01:00"': /a time zone by its region/,
    "sat 2am-5am": /without am and pm/,
    '"9:00-5:00"': /could be am or pm/,
    "weekends": /the names of the days/,
    "Sat,Sun 02:00-05:00": /window cannot be Sat[^]*a comma ends a value: put the whole value in quotes/,
  };
  for (const [window, cause] of Object.entries(causes)) {
    await write("quorate.yaml", withPolicy(`window: ${window}`));
    const { code, err } = await run("validate");
    assert.equal(code, 78, window);
    assert.match(err, cause);
  }
  await write("quorate.yaml", withPolicy("window: soon, paused: true"));
  assert.doesNotMatch((await run("validate")).err, /hint/);
});

emptyFolder.test("validate prints the window", async ({ run, write }) => {
  for (const window of ["Sat 02:00–05:00", "09:00-05:00", "22:00-2:00"]) {
    await write("quorate.yaml", withPolicy(`window: ${window}`));
    assert.match((await run("validate")).out, new RegExp(`window +planned changes .* ${window} UTC\n`));
  }
});

// With a search that is quadratic in the length of a word, this test would not end.
emptyFolder.test("an error is reported on a line with a word of two megabytes", async ({ run, write }) => {
  for (const word of ["a".repeat(2e6), "http://".repeat(28e4)]) {
    await write("quorate.yaml", `${withPolicy(`readOnly: ${word}`)}alerts: { command: [${word}] }\n`);
    const { code, err } = await run("validate");
    assert.equal(code, 78);
    assert.match(err, /the absolute path of a program/);
  }
});
