/**
 * Tests the alerts for a config, playbook or plugin that does not load. The hosts are unreachable too, but
 * that raises no alert before `policy.alertAfter`.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { until } from "../../hosts/mod.ts";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";
import { monitor } from "./monitor.ts";

const PLAYBOOK = 'export { etcdPlaybook as default } from "quorate/plugins/etcd";\n';

const configOf = (url: string, dir: string, name = "a"): string =>
  `${unreachable}metrics: { textfile: ${dir}/${name}.prom }
alerts: { webhook: "${url}/${name}", heartbeat: "${url}/beat-${name}" }
`;

const brokenFiles = (dir: string, name = "a"): readonly string[] =>
  [...Deno.readTextFileSync(`${dir}/${name}.prom`).matchAll(/^quorate_config_broken\{config="(.*)"\} 1$/gm)]
    .map(([, path = ""]) => path);

const mistakes: readonly { readonly mistake: string; edit(text: string): string | undefined }[] = [
  { mistake: "a syntax error", edit: (text) => text.replace("n3]", "n3") },
  { mistake: "an unknown key", edit: (text) => text.replace("members", "membres") },
  { mistake: "a misspelt `alerts`", edit: (text) => text.replace("alerts", "alert") },
  { mistake: "a wrong receiver", edit: (text) => text.replace('webhook: "http', 'webhook: "htp') },
  { mistake: "a missing plugin", edit: (text) => text.replace("etcd", "./gone.ts") },
  { mistake: "an empty file", edit: () => "" },
  { mistake: "a deleted file", edit: () => undefined },
];

for (const { mistake, edit } of mistakes) {
  emptyFolder.test(`apply opens and resolves one incident for ${mistake}`, async ({ run, write, dir }) => {
    await using server = monitor();
    const path = `${dir}/quorate.yaml`;
    const valid = configOf(server.url, dir);
    const apply = async () => (await run("apply", "-c", path)).code;
    await write("quorate.yaml", valid);
    await apply();
    const edited = edit(valid);
    await (edited === undefined ? Deno.remove(path) : write("quorate.yaml", edited));
    assert.deepEqual([await apply(), await apply()], [78, 78]);
    assert.deepEqual([server.kinds(), brokenFiles(dir), server.heartbeats.length], [["refusal"], [path], 1]);
    assert.match(
      server.alerts[0]?.text ?? "",
      /^metadata: state unknown.* The config does not load.*quorate validate/,
    );

    await write("quorate.yaml", valid);
    await apply();
    await apply();
    const [opened, resolved] = server.alerts;
    assert.deepEqual([server.kinds(), brokenFiles(dir), server.heartbeats.length], [
      ["refusal", "recovery"],
      [],
      3,
    ]);
    assert.deepEqual([resolved?.fingerprint, resolved?.since, resolved?.config], [
      opened?.fingerprint,
      opened?.since,
      path,
    ]);
  });
}

const withPlaybook = (config: string): string =>
  config.replace("plugin: etcd", "plugin: etcd, playbook: ./playbook.ts");

for (const call of ["Deno.exit(0)", "process.exit(1)"]) {
  emptyFolder.test(`a playbook that calls ${call} opens an incident`, async ({ execute, write, dir }) => {
    await using server = monitor();
    await write("quorate.yaml", withPlaybook(configOf(server.url, dir)));
    await write("playbook.ts", `${PLAYBOOK}${call};`);
    assert.match((await execute("apply")).err, /playbook\.ts:2:\d+: error: .* must not exit/);
    assert.deepEqual([server.kinds(), server.heartbeats], [["refusal"], []]);
  });
}

emptyFolder.test("a pass completes although async calls of its playbook fail", async ({ execute, write, dir }) => {
  await using server = monitor();
  await write("quorate.yaml", withPlaybook(configOf(server.url, dir)));
  await write("playbook.ts", `${PLAYBOOK}Promise.reject(new Error());\nfetch("http://127.0.0.1:2/chat");`);
  const { code, err } = await execute("apply");
  assert.match(err, /warning: an async call in \S+playbook\.ts:2 failed/);
  assert.match(err, /warning: an async call probably in a playbook or plugin failed/);
  assert.deepEqual([code, server.heartbeats.length], [3, 1]);
});

emptyFolder.test("a config that has never loaded alerts its own receivers, without the wrong value", async ({ run, write, dir }) => {
  await using server = monitor();
  await write("quorate.yaml", configOf(server.url, dir).replace("100ms", "s3cret"));
  await run("apply");
  assert.deepEqual([server.kinds(), brokenFiles(dir)], [["refusal"], [`${dir}/quorate.yaml`]]);
  assert.match(server.alerts[0]?.text ?? "", /quorate\.yaml has an error in line 9/);
  assert.doesNotMatch(JSON.stringify(server.alerts), /s3cret/);
});

emptyFolder.test("two configs with one service name and one state directory keep their incidents apart", async ({ run, write, dir }) => {
  await using server = monitor();
  for (const name of ["a", "b"]) {
    await write(`${name}.yaml`, configOf(server.url, dir, name));
    await run("apply", "-c", `${name}.yaml`);
  }
  await write("a.yaml", "[");
  for (const name of ["a", "b", "a", "b"]) await run("apply", "-c", `${name}.yaml`);
  assert.deepEqual(server.alerts.map(({ kind, path }) => [kind, path]), [["refusal", "/a"]]);
  assert.deepEqual([brokenFiles(dir, "a"), brokenFiles(dir, "b")], [[`${dir}/a.yaml`], []]);
});

emptyFolder.test("a new, broken file of a folder alerts the folder's receivers until it is removed", async ({ run, write, dir }) => {
  await using server = monitor();
  Deno.mkdirSync(`${dir}/conf.d`);
  await write("conf.d/a.yaml", configOf(server.url, dir));
  await write("conf.d/b.yaml", "[");
  await run("apply", "-c", "conf.d");
  await run("apply", "-c", "conf.d");
  Deno.removeSync(`${dir}/conf.d/b.yaml`);
  await run("apply", "-c", "conf.d");
  Deno.renameSync(`${dir}/conf.d`, `${dir}/moved`);
  await run("apply", "-c", "conf.d");
  await run("apply", "-c", "conf.d");
  Deno.renameSync(`${dir}/moved`, `${dir}/conf.d`);
  await run("apply", "-c", "conf.d");
  assert.deepEqual(server.alerts.map(({ kind, config }) => `${kind} ${config?.slice(dir.length)}`), [
    "refusal /conf.d/b.yaml",
    "recovery /conf.d/b.yaml",
    "refusal /conf.d",
    "recovery /conf.d",
  ]);
});

emptyFolder.test("an undelivered alert about the config, and its end, are sent again", async ({ run, write, dir }) => {
  let status = 500;
  await using server = monitor(() => new Response("", { status }));
  const valid = `${unreachable}alerts: { webhook: "${server.url}" }\n`;
  for (const text of [`${valid}typo: 1\n`, valid]) {
    await write("quorate.yaml", text);
    for (status of [500, 200, 200]) await run("apply");
  }
  assert.deepEqual(server.kinds(), ["refusal", "refusal", "recovery", "recovery"]);
  assert.ok(existsSync(`${dir}/state/configs`));
});

emptyFolder.test("the stored receivers are private, and are not used once another user could have written them", async ({ run, write, dir }) => {
  await using server = monitor();
  await write("quorate.yaml", configOf(server.url, dir));
  await run("apply");
  const folder = `${dir}/state/configs`;
  const [record] = [...Deno.readDirSync(folder)].map(({ name }) => `${folder}/${name}`);
  assert.ok(record !== undefined);
  assert.deepEqual([folder, record].map((path) => (Deno.statSync(path).mode ?? 0) & 0o777), [0o700, 0o600]);
  Deno.chmodSync(record, 0o666);
  await write("quorate.yaml", "[");
  assert.equal((await run("apply")).code, 78);
  assert.deepEqual(server.alerts, []);
});

emptyFolder.test("PagerDuty keeps the incident of a config apart from that of its service", async ({ run, write, dir }) => {
  await using server = monitor();
  await write("key", "k3y\n");
  const valid =
    `${unreachable}alerts: { webhook: "${server.url}", format: pagerduty, routingKeyFile: ${dir}/key }\n`;
  for (const text of [`${valid}typo: 1\n`, valid.replace("metadata", "renamed")]) {
    await write("quorate.yaml", text);
    await run("apply");
  }
  const key = `${Deno.hostname()}/metadata/QuorateProblem/${dir}/quorate.yaml`;
  assert.deepEqual(
    server.alerts.map((event) => [Reflect.get(event, "event_action"), Reflect.get(event, "dedup_key")]),
    [["trigger", key], ["resolve", key]],
  );
});

emptyFolder.test("watch opens and resolves one incident for each playbook and config that does not load", async ({ start, write, dir }) => {
  await using server = monitor();
  const valid = withPlaybook(configOf(server.url, dir));
  await write("quorate.yaml", valid);
  await write("playbook.ts", `${PLAYBOOK}(`);
  const watch = start("watch", "--every", "1s");
  const output = watch.output();
  const alerted = (count: number) =>
    until(`alert ${count} arrives`, () => server.alerts.length >= count, 180_000);
  try {
    await alerted(1);
    assert.deepEqual(server.heartbeats, []);
    await write("playbook.ts", PLAYBOOK);
    await alerted(2);
    await until("a heartbeat arrives", () => server.heartbeats.length > 0, 180_000);
    await write("quorate.yaml", `${valid}[`);
    await alerted(3);
    const refusedRuns = () =>
      Number(/^quorate_runs_total.*refused.* (\d+)$/m.exec(Deno.readTextFileSync(`${dir}/a.prom`))?.[1]);
    const before = refusedRuns();
    await until("two more passes end", () => refusedRuns() >= before + 2, 180_000);
    assert.deepEqual(brokenFiles(dir), [`${dir}/quorate.yaml`]);
    await write("quorate.yaml", valid);
    await alerted(4);
  } finally {
    watch.kill();
    await output;
  }
  assert.deepEqual([server.kinds(), brokenFiles(dir)], [["refusal", "recovery", "refusal", "recovery"], []]);
  assert.match(
    server.alerts[0]?.text ?? "",
    /The playbook does not load.*playbook\.ts has an error in line 2/,
  );
});
