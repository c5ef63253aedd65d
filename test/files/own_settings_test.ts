/**
 * docs/design/services.md lists every setting that Quorate itself puts on a member. The planned commands of every case show most
 * of them. The source shows those that need a special host, and those that shell functions write.
 */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { cephMonSettings } from "../../plugins/ceph-mon/settings/table.ts";
import { etcdSettings } from "../../plugins/etcd/settings/table.ts";
import { kafkaKraftSettings } from "../../plugins/kafka-kraft/settings/table.ts";
import { zookeeperSettings } from "../../plugins/zookeeper/settings/table.ts";
import { variantsOf } from "../../src/authoring/load/samples.ts";
import { sampleConfig } from "../../src/config/init_template.ts";
import { parseConfig } from "../../src/config/read.ts";
import { targetIn } from "../../src/config/targets.ts";
import { configFormat, loadPlugins, plugins, serviceOf } from "../../src/manager/registry.ts";
import { caseNames } from "../../src/model/runs/change.ts";
import type { SettingsTable } from "../../src/model/settings/settings_table.ts";
import { planChange } from "../../src/plan/steps.ts";
import { sourceFiles } from "./source_files.ts";

interface Subject {
  /** The heading of its list. */
  readonly heading: string;
  readonly table: SettingsTable;
  /** Options that make Quorate write more than `init`'s template does. */
  readonly variants: readonly object[];
}

const SUBJECTS: Readonly<Record<string, Subject>> = {
  "etcd": {
    heading: "etcd",
    table: etcdSettings,
    variants: [{ walDir: "/wal", tls: { ca: "/ca", cert: "/cert", key: "/key" } }, { autoTls: "both" }],
  },
  "zookeeper": {
    heading: "ZooKeeper",
    table: zookeeperSettings,
    variants: [{ dataLogDir: "/log", clientPortBound: true }, { membership: "static" }, {
      clientTls: true,
      clientPortBound: true,
    }],
  },
  "ceph-mon": { heading: "Ceph monitors", table: cephMonSettings, variants: [{ createCluster: true }] },
  "kafka-kraft": { heading: "Kafka controllers", table: kafkaKraftSettings, variants: [] },
};

const read = (path: string): string => Deno.readTextFileSync(path);
const withoutComments = (text: string): string => text.replace(/^\s*(#|\/\/|\/?\*).*$/gm, "");
const found = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, name = ""]) => name);

/** The names in the first column of the table under this heading. */
function listedUnder(heading: string): readonly string[] {
  const section = read("docs/design/services.md").split(/^### /m).find((text) =>
    text.startsWith(`${heading}\n`)
  );
  return found(section ?? "", /^\| ([^|]+)\|/gm).flatMap((cell) => found(cell, /`(?:-D|--)?([\w.:+-]+)/g));
}

/** `NAME=`, `-DNAME=` or `--NAME=`. A name in lower case with an underscore is a shell variable. */
const ASSIGNMENT = /(?<![\w.$/:=,-])(?:-D|--)?(?![a-z]+_)([A-Za-z][\w.-]*)=/g;

const JAVA_OPTION = / (-X[\w:+-]+)/g;

/** Commands whose `NAME=` words are the fields of a mark, the arguments of a client, or the drift of a sample. */
const WRITES_NO_SETTING = /quorate_(mark|latch|intend|\w*fence)|decider=|etcdctl|SETTING=/;

/** The commands of all steps, for `init`'s template with these options. */
function plannedCommands(plugin: string, options: object): readonly string[] {
  const template = parse(sampleConfig(plugins.filter(({ name }) => name === plugin)));
  template.services[plugin].options = { ...template.services[plugin].options, ...options };
  const { config, problems } = parseConfig(stringify(template), "quorate.yaml", configFormat);
  const [entry] = config?.services ?? [];
  assert.ok(config && entry, JSON.stringify(problems));
  const service = serviceOf(config, entry, undefined);
  const target = targetIn(config)(entry);
  return caseNames.flatMap((kind) => variantsOf(service, target, kind))
    .flatMap(({ seen, change }) => planChange(service, target, seen, change, false).planned.steps)
    .flatMap(({ command }) => command?.split(" && ") ?? [])
    .filter((command) => !WRITES_NO_SETTING.test(command));
}

/** A line of a shell function that edits the files of a member, and not those of a temporary copy. */
const WRITING_LINE = /^(?!.*trial_dir).*(_set_keys|kafka_configure|JDK_JAVA_OPTIONS=|\.env" 600) ?(.*)$/gm;

function writtenInSource(plugin: string, table: SettingsTable): readonly string[] {
  const textOf = (pattern: RegExp): string =>
    sourceFiles(pattern).filter((path) => path.startsWith(`plugins/${plugin}/`) && !/table|rows/.test(path))
      .map((path) => withoutComments(read(path))).join("\n");
  const inShell = [...textOf(/\.sh$/).matchAll(WRITING_LINE)].flatMap(([, , words = ""]) =>
    found(words, ASSIGNMENT)
  );
  const code = textOf(/\.ts$/);
  const valueOf = (constant: string): readonly string[] =>
    found(code, new RegExp(`const ${constant} = "([^"]+)"`, "g"));
  // A setting with a fixed value: `"name": "value"`, or `[NAME]: "value"`.
  const fixed = [
    ...found(code, /"([\w.-]+)": "\S*"/g),
    ...found(code, /\[([A-Z_]+)\]: "\S*"/g).flatMap(valueOf),
  ];
  const flags = found(code, /const \w+ = "-D(zookeeper\.[\w.]+)=/g);
  return [...inShell, ...flags, ...fixed.filter((name) => table.rowOf(name) !== undefined)];
}

/** The directives in the units and drop-ins of members. These files only write units of temporary jobs, or print advice. */
function directives(): readonly string[] {
  const isForMembers = (path: string): boolean =>
    /^(plugins|src\/supervisors)\//.test(path) && !/preflight\.sh$|install\.sh$|adoption\.ts$/.test(path);
  const texts = sourceFiles(/\.(sh|ts)$/).filter(isForMembers).map((path) => withoutComments(read(path)));
  return texts.filter((text) => /\[(Service|Unit)\]/.test(text))
    .flatMap((text) =>
      found(text, /(?<=^\s*|^.*'\[Service\]'.*[ "]|^\s*"|_mounts=")([A-Z][a-z]+[A-Za-z]*)=(?!\*|\w+\))/gm)
    );
}

await loadPlugins();
const missingIn = (listed: readonly string[], written: readonly string[]): readonly string[] =>
  [...new Set(written).difference(new Set(listed))].sort();

for (const [plugin, { heading, table, variants }] of Object.entries(SUBJECTS)) {
  Deno.test(`the design page lists every setting that Quorate writes for ${plugin}`, () => {
    const planned = [{}, ...variants].flatMap((options) => plannedCommands(plugin, options))
      .flatMap((command) => [...found(command, ASSIGNMENT), ...found(command, JAVA_OPTION)]).map((name) =>
        name.replace(/^server\.\w+$/, "server.N")
      );
    const written = [...planned, ...writtenInSource(plugin, table)];
    assert.notEqual(written.length, 0);
    assert.deepEqual(missingIn([...listedUnder(heading), ...listedUnder("Units and drop-ins")], written), []);
  });
}

Deno.test("the design page lists every directive that Quorate writes for the unit of a member", () => {
  assert.ok(directives().includes("AssertPathExists"));
  assert.deepEqual(missingIn(listedUnder("Units and drop-ins"), directives()), []);
});
