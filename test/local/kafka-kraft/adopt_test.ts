/** How properties files, units and start scripts are read. test/fleets has whole set-ups on real hosts. */
import assert from "node:assert/strict";
import type { Asked, Asks } from "quorate";
import { emptyStart, formatIn } from "../../../plugins/kafka-kraft/adopt/start.ts";
import { settingsIn } from "../../../plugins/kafka-kraft/check/settings.ts";
import { detailsOf } from "../../../plugins/kafka-kraft/details.ts";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { sampleConfig } from "../../../src/config/init_template.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { mistakesIn } from "../../../src/manager/config_review.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { tempFolder } from "../../unit/temp_folder.ts";
import { configFormat } from "../../../src/manager/registry.ts";

const { service } = bound({ plugin: kafkaKraft, options: { settings: { "num.io.threads": "4" } } });
const CONFIG = "/etc/kafka/controller.properties";
const ok = (out: string): Asked => ({ code: 0, out, err: "" });

/**
 * Runs the command in a folder with these files. `shown` is the output of `systemctl show`, in which `$PWD`
 * stands for that folder.
 */
async function ask(command: string, files: Readonly<Record<string, string>>, shown = ""): Promise<Asked> {
  using folder = tempFolder(files);
  const args = [
    "-c",
    `${shellFor(command, service.shell)}here=$PWD; sv_show() { echo "${shown}"; }\n${command}`,
  ];
  const { code, stdout } = await new Deno.Command("sh", { args, cwd: folder.path }).output();
  return { code, out: new TextDecoder().decode(stdout).replaceAll(folder.path, ""), err: "" };
}

Deno.test("properties are read as Java reads them, or not at all", async () => {
  const read = async (file: string) => settingsIn({ settings: await ask("kafka_settings file", { file }) });
  for (
    const file of [
      "node.id=1\nlisteners=A://:1,B://:2",
      "\ufeff# first\r\n\tnode.id : 1 \r\nlisteners  A\\://\\:1,\\\r\n   B://:2\r\n",
      "node.id=2\n# a comment \\\nnode.id=1\nother=\\\nnode.id=3\npath=C:\\\\\nlisteners=A://:1,B://:2\\",
      "!node.id=2\nnode.idle=2\nnode.\\\n  id=1\nlisteners=A://:1,B://:2\\\n\npassword=x\n",
    ]
  ) assert.deepEqual(await read(file), { "node.id": "1", listeners: "A://:1,B://:2" }, file);
  assert.equal(await read("# first\rnode.id=1\r"), undefined);
  assert.equal(await read("n\0o\0d\0e\0"), undefined);
});

Deno.test("a continued line of a Windows file is replaced as a whole", async () => {
  const file = "log.dirs=/a,\\\r\n  /b\r\nnode.id=C:\\\\\r\nkept=1\r\n";
  const { out } = await ask("kafka_properties file log.dirs=/c node.id=1", { file });
  assert.equal(out, "node.id=1\r\nkept=1\r\nlog.dirs=/c\n");
});

Deno.test("Kafka's format command is found in the unit and its scripts, and no secret leaves the node", async () => {
  const tool = "/k/bin/kafka-storage.sh";
  for (
    const [pre, script, source, does] of [
      [`${tool} format -s -t x`, "", "unit", "foundsCluster"],
      ["/usr/bin/kafka-storage format -I 1@a:1:D", "", "unit", "votes"],
      [
        "",
        `"$STORAGE" \\\n\tformat --add-scram SCRAM=[password=secret] --standalone`,
        "/start.sh",
        "foundsCluster",
      ],
      ["", '. "$DIR/inner.sh"', "/inner.sh", "votes"],
      ["", `${tool} format -N --override ssl.key.password=secret`, "/start.sh", "exits"],
      ["", `# ${tool} format --standalone\n${tool} info`, undefined, "exits"],
    ] as const
  ) {
    const files = { "start.sh": `${script}\n`, "inner.sh": `${tool} format --initial-controllers $ALL\n` };
    const shown = `ExecStartPre={ argv[]=${pre} ; }\nExecStart={ argv[]=/bin/sh $here/start.sh ; }`;
    const command = await ask(`kafka_start_words unit ${CONFIG}`, files, shown);
    const format = formatIn({ command });
    assert.deepEqual([format?.source, emptyStart(format, false).does], [source, does], pre + script);
    assert.doesNotMatch(command.out, /secret/);
  }
});

Deno.test("a format that needs static voters prevents a join, and a restart if it surely fails", async () => {
  const format = `/k/bin/kafka-storage.sh format -t x -c ${CONFIG}`;
  const always = `${format} --ignore-formatted`;
  const pre = (command: string, ignores = "no") =>
    `ExecStartPre={ path=${command.split(" ")[0]} ; argv[]=${command} ; ignore_errors=${ignores} }`;
  for (
    const [before, script, expected] of [
      [pre(always), "", "no join\nno restart\n"],
      [pre(always.replace(CONFIG, "/other")), "", "no join\n"],
      [pre(always, "yes"), "", ""],
      [pre(`${always} -N`), "", ""],
      [pre(`/bin/sh -c ${always}`), "", "no join\n"],
      ["", `set -e\n${format} \\\n\t-g`, "no join\n"],
      ["", `${always} || true`, ""],
      ["", `[ -d /data/log ] || ${format}`, ""],
      ["", `if [ ! -f "$DIR/meta.properties" ]; then\n${always}\nfi`, ""],
      ["", `mode=--no-initial-controllers\n${always} $mode`, ""],
    ] as const
  ) {
    const { out } = await ask(
      `sv_value() { echo "${before}"; }
      kafka_needs_no_plain_format unit || echo no join; kafka_can_return ${CONFIG} || echo no restart`,
      { "start.sh": `${script}\n` },
      `${before}\nExecStart={ argv[]=/bin/sh $here/start.sh ; }`,
    );
    assert.equal(out, expected, before + script);
  }
});

Deno.test("a unit must use the properties file, and may override only what Quorate does not rely on", async () => {
  const n1 = { name: "n1", host: "n1", address: "10.0.0.1", labels: {} };
  const settings = ok(
    "process.roles=controller\nnode.id=1\nadvertised.listeners=CONTROLLER://localhost:9093\n",
  );
  const refused = (asks: Asks, own = ok("process.roles=controller\nnode.id=1\n")) =>
    detailsOf({ ...sampleNode("n1"), details: service.read({ settings: own, ...asks }, n1).details })
      .unsupported?.what;
  const running = (...words: readonly string[]) => ({ arguments: ok(`kafka.Kafka\0${words.join("\0")}\0`) });
  assert.equal(refused(running(CONFIG, "--override", "node.id=1", "--override=log.retention.ms")), undefined);
  assert.equal(refused(running(CONFIG, "--override=node.id=2")), "commandLine");
  assert.equal(refused(running(CONFIG, "--override", "num.io.threads")), undefined);
  assert.equal(refused(running(CONFIG), settings), "listener");
  assert.equal(
    refused(running(CONFIG, "--override", "advertised.listeners=CONTROLLER://n1:9093"), settings),
    undefined,
  );
  assert.equal(refused(running("config/a")), "commandLine");
  assert.equal(refused({ ...running("config/a"), "same-config": ok("yes") }), undefined);

  const stopped = async (file: string) => ({
    command: await ask(
      `kafka_start_words unit ${CONFIG}`,
      { "b.properties": "" },
      `ExecStart={ argv[]=start ${file} ; }`,
    ),
  });
  const latch = ok("quorate=1\n");
  assert.equal(refused(await stopped("\\$ETC/controller.properties")), undefined);
  assert.equal(refused(await stopped("\\$FILE")), "commandLine");
  assert.equal(refused({ ...await stopped("\\$FILE"), latch }), undefined);
  assert.equal(refused({ ...await stopped("$here/b.properties"), latch }), "commandLine");
  assert.equal(refused(await stopped(`${CONFIG} --override process.roles=broker`)), "commandLine");
});

Deno.test("a cluster is not adopted if its hosts differ, or if stopping a controller would stop a broker", () => {
  const host = (name: string, more: Asks = {}) => ({
    name,
    member: undefined,
    asks: {
      processes: ok("7 host kafka.service\n"),
      "config.7": ok(`${CONFIG}\n`),
      "home.7": ok("/usr\n"),
      "settings.7": ok("node.id=1\nlisteners=CONTROLLER://[fd00::1]:19093\nlog.dirs=/a/,/b\n"),
      ...more,
    },
  });
  const read = (...hosts: readonly ReturnType<typeof host>[]) =>
    kafkaKraft.adopt?.read(hosts, {}) ?? assert.fail();
  const { options, addresses } = read(host("n1"));
  assert.deepEqual([options, addresses], [
    [{ unit: "kafka.service", dataDir: "/a", home: "/usr", port: 19093, ids: { n1: "1" } }],
    ["fd00::1"],
  ]);
  for (
    const [more, expected] of [
      [{ "home.7": ok("/opt/k\n") }, /differ in `home`/],
      [{ "stops-all.7": ok("yes"), servers: ok("2 .servers\n") }, /also stops the other Kafka/],
      [{ "settings.7": ok("log.dirs=data\n") }, /no absolute path/],
    ] as const
  ) {
    const { options, remarks } = read(host("n1"), host("n2", more));
    assert.deepEqual(options, []);
    assert.match(remarks[0]?.what ?? "", expected);
  }
  const refused = (jar: string) =>
    kafkaKraft.adopt?.unsupportedRelease?.(host("n1", { "jar.7": ok(`kafka-clients-${jar}.jar\n`) }).asks, {})
      ?.what;
  assert.match(refused("3.8.1") ?? "", /release 3\.8\.1 cannot/);
  assert.match(refused("7.6.0-ccs") ?? "", /release 7\.6\.0 cannot/);
  assert.equal(refused("3.9.2"), undefined);
});

Deno.test("the config of `init` has node ids, and `validate` refuses one that is used twice", async () => {
  const text = sampleConfig([kafkaKraft]);
  const mistakes = (text: string) =>
    mistakesIn(
      parseConfig(text, "quorate.yaml", { ...configFormat, plugins: [kafkaKraft] }).config ?? assert.fail(),
    );
  assert.deepEqual(await mistakes(text), []);
  assert.match(
    JSON.stringify(await mistakes(text.replace("3002", "3001"))),
    /n1 and n2 have the same node.id/,
  );
});
