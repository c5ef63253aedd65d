/** Checks which folders may import which others, according to the import lines. */
import assert from "node:assert/strict";
import { codeOf, files, type Import, imports } from "./imports.ts";

/** Each feature counts as a folder of its own. */
const folderOf = (path: string): string =>
  /^src\/features\/\w+(?=\/)/.exec(path)?.[0] ?? path.split("/").slice(0, 2).join("/");
const listed = (list: readonly Import[]): readonly string[] => list.map((i) => `${i.from} imports ${i.to}`);

/**
 * Returns all project files that the files in `from` import, directly or indirectly, including type imports.
 */
function reach(from: readonly string[]): ReadonlySet<string> {
  const seen = new Set<string>();
  const visit = (path: string): void => {
    if (seen.has(path)) return;
    seen.add(path);
    imports.filter((i) => i.from === path && files.includes(i.to)).forEach((i) => visit(i.to));
  };
  from.forEach(visit);
  return seen;
}

const pure = [
  "src/model",
  "src/rules",
  "src/classify",
  "src/observe",
  "src/playbook",
  "src/plan",
  "plugins/ceph-mon",
  "plugins/etcd",
  "plugins/kafka-kraft",
  "plugins/zookeeper",
];

/** The packages and modules of the runtime that do no I/O, at least in the parts that the pure folders use. */
const WITHOUT_IO = [
  "damerau-levenshtein",
  "node:buffer",
  "node:crypto",
  "node:zlib",
  "pretty-bytes",
  "pretty-ms",
  "snappyjs",
  "valibot",
];

Deno.test("the import scanner finds the imports, and each local import exists", () => {
  assert.ok(imports.length > 200);
  const ours = imports.filter((i) => i.to.startsWith("src/") || i.to.startsWith("plugins/"));
  assert.deepEqual(listed(ours.filter((i) => i.to.endsWith(".ts") && !files.includes(i.to))), []);
});

for (const folder of pure) {
  Deno.test(`${folder} does no I/O, nor does anything that it imports`, () => {
    const reached = reach(files.filter((f) => folderOf(f) === folder));
    const foreign = imports.filter((i) =>
      reached.has(i.from) && !files.includes(i.to) && !/\.(sh|py|awk)$/.test(i.to)
    );
    assert.deepEqual(listed(foreign.filter((i) => !WITHOUT_IO.includes(i.to))), []);
    // `process.roles` is a setting of Kafka.
    const doing = [...reached].filter((file) =>
      /\b(Deno|process|performance|localStorage)\.(?!roles\b)|\bDate\.now\(|new Date\(\)|Math\.random\(|\b(setTimeout|setInterval)\(/
        .test(codeOf(file))
    );
    assert.deepEqual(doing.filter((f) => !f.startsWith("src/engine/")), []);
    assert.deepEqual([...reached].filter((f) => /^src\/(ssh|cli|config|report)\//.test(f)), []);
    assert.ok(!reached.has("src/state/store.ts") && !reached.has("src/state/journal.ts"));
  });
}

Deno.test("a plugin imports mod.ts and its own folder, nothing else", () => {
  const plugins = imports.filter((i) => i.from.startsWith("plugins/"));
  assert.ok(plugins.length > 10);
  assert.deepEqual(
    listed(plugins.filter((i) => i.to !== "mod.ts" && folderOf(i.to) !== folderOf(i.from))),
    [],
  );
});

Deno.test("mod.ts only re-exports from the model, the playbook and the supervisors", () => {
  const from = new Set(imports.filter((i) => i.from === "mod.ts").map((i) => folderOf(i.to)));
  assert.deepEqual([...from].sort(), [
    "src/model",
    "src/playbook",
    "src/supervisors",
  ]);
  assert.doesNotMatch(codeOf("mod.ts"), /^\s*(export )?(const|let|function|class)\b/m);
});

Deno.test("mod.ts lists its exports by name", () => assert.doesNotMatch(codeOf("mod.ts"), /\*/));

Deno.test("only the executable imports the command line, and only three folders import plugins", () => {
  const into = (folder: string) =>
    imports.filter((i) => i.to.startsWith(folder) && !i.from.startsWith(folder));
  assert.deepEqual([...new Set(into("src/cli/").map((i) => i.from))], ["src/main.ts"]);
  assert.deepEqual([...new Set(into("plugins/").map((i) => folderOf(i.from)))].sort(), [
    "src/authoring",
    "src/manager",
    "src/sim",
  ]);
});

/** The files that may name a plugin: the registry, the list of playbooks, and a help example. */
const bound = [
  "src/manager/playbook_sources.ts",
  "src/manager/registry.ts",
  "src/cli/help/texts.ts",
  "src/model/network/endpoints.ts",
];
/** These files may mention etcd, because `lock:` in the config always names an etcd cluster. */
const locks = [
  "src/manager/leases.ts",
  "src/config/checks.ts",
  "src/config/config.ts",
  "src/config/read.ts",
  "src/config/schema.ts",
  "src/lease/etcd.ts",
  "src/lease/leases.ts",
];

for (
  const { called, words, may } of [
    {
      called: "ZooKeeper",
      words: /zookeeper|zoo\.cfg|\bzk_/i,
      may: [...bound, "src/authoring/extensions.ts"],
    },
    { called: "etcd", words: /etcd/i, may: [...bound, ...locks] },
  ]
) {
  Deno.test(`the code in src names ${called} only in the permitted files`, () => {
    const ours = files.filter((f) => f.startsWith("src/") && !f.startsWith("src/sim/"));
    assert.deepEqual(ours.filter((f) => words.test(codeOf(f))).toSorted(), may.toSorted());
  });
}

Deno.test("src/ssh imports only the model", () => {
  const ours = imports.filter((i) => i.from.startsWith("src/ssh/") && files.includes(i.to));
  assert.deepEqual(listed(ours.filter((i) => !/^src\/(ssh|model)\//.test(i.to))), []);
});

Deno.test("folders import each other in no cycle, not even through types", () => {
  const next = new Map<string, Set<string>>();
  for (const i of imports) {
    const [a, b] = [folderOf(i.from), folderOf(i.to)];
    if (a === b || !files.includes(i.to)) continue;
    next.set(a, (next.get(a) ?? new Set()).add(b));
  }
  // Repeatedly remove the folders that import nothing. Each remaining folder is in a cycle, or imports from a
  // cycle.
  for (let size = -1; size !== next.size;) {
    size = next.size;
    for (const [from, to] of next) if ([...to].every((one) => !next.has(one))) next.delete(from);
  }
  assert.deepEqual([...next.keys()], []);
});

Deno.test("src has at most 21 top folders, and a pass names no feature", () => {
  const top = new Set(files.flatMap((file) => /^src\/(\w+)\//.exec(file)?.[1] ?? []));
  assert.ok(top.size <= 21, [...top].join(" "));
  const pass = "src/manager/manager.ts";
  assert.deepEqual(listed(imports.filter((i) => i.from === pass && /^src\/features\/\w+\//.test(i.to))), []);
  assert.doesNotMatch(codeOf(pass), /backup|drill|readiness|reboot|certificate/i);
});

Deno.test("no feature, report or command imports a rule", () => {
  // `authoring` validates the order of a custom playbook's steps.
  const core = /^src\/(rules|observe|classify|plan|engine|authoring)\//;
  assert.deepEqual(
    listed(imports.filter(({ from, to }) => to.startsWith("src/rules/") && !core.test(from))),
    [],
  );
  const outside = files.filter((file) => folderOf(file) !== "src/rules");
  assert.deepEqual(outside.filter((file) => /^export [^;=]* from "[./]*\/rules\//m.test(codeOf(file))), []);
});

/** Listed rules that the core also calls for another purpose, such as to refuse before any host is checked. */
const alsoCalledDirectly = ["full", "heldByPerson", "paused", "readOnly"];

Deno.test("one module evaluates the list of rules, and the others do not pick rules from it", () => {
  const list = "src/rules/rules.ts";
  assert.deepEqual(imports.filter(({ to }) => to === list).map(({ from }) => from), [
    "src/classify/objections.ts",
  ]);
  const importedNames = (file: string, lines: RegExp): readonly string[] =>
    [...codeOf(file).matchAll(lines)].flatMap(([, names = ""]) => names.match(/\w+/g) ?? []);
  const inList = importedNames(list, /^import \{([^}]*)\}/gm);
  const elsewhere = files.filter((file) => folderOf(file) !== "src/rules")
    .flatMap((file) => importedNames(file, /^import \{([^}]*)\} from "[./]*\/rules\//gm));
  assert.deepEqual(inList.filter((name) => elsewhere.includes(name)).sort(), alsoCalledDirectly);
});

/** The files that import one of these names from a file under `folder`, and are outside `src/classify`. */
const importersOf = (names: RegExp, folder: string): readonly string[] =>
  files.filter((file) =>
    folderOf(file) !== "src/classify" &&
    [...codeOf(file).matchAll(/^import \{([^}]*)\} from "([^"]*)"/gm)]
      .some(([, list = "", from = ""]) => from.includes(folder) && names.test(list))
  ).toSorted();

/** The files of `src` that import this name. */
const usersOf = (name: string): readonly string[] =>
  files.filter((file) =>
    file.startsWith("src/") &&
    new RegExp(`^import \\{[^}]*\\b${name}\\b[^}]*\\} from`, "m").test(codeOf(file))
  ).toSorted();
const sourcesWith = (...patterns: readonly RegExp[]): readonly string[] =>
  files.filter((file) =>
    /^src\/(?!sim\/)/.test(file) && patterns.every((pattern) => pattern.test(codeOf(file)))
  ).toSorted();

Deno.test("every verdict comes from `decide`", () => {
  assert.deepEqual(usersOf("withSpares"), ["src/classify/decide.ts"]);
  // The choice of a spare is a part of `decide`.
  assert.deepEqual(usersOf("classify"), ["src/classify/decide.ts", "src/classify/spares/choice.ts"]);
});

Deno.test("one file builds the input of a real decision, and one that of an imagined decision", () => {
  // The type of the input requires these fields, so a file that builds one has to name them.
  assert.deepEqual(sourcesWith(/(?<!readonly )\btoken[:,]/, /(?<!readonly )\bmayWait[:,]/), [
    "src/classify/imagine.ts",
    "src/engine/decision/situation.ts",
  ]);
  const users = imports.filter(({ to }) => to === "src/engine/decision/situation.ts").map(({ from }) => from);
  // The others choose no change from it: they judge one that is already chosen, or ask whether an election may run.
  assert.deepEqual(users.toSorted(), [
    "src/engine/decision/decider.ts",
    "src/engine/recovery/recover_and_restore.ts",
    "src/engine/recovery/recovery_proposal.ts",
    "src/engine/steps/host_work.ts",
    "src/engine/steps/monitor.ts",
    "src/features/certs/pass.ts",
    "src/manager/former_hosts/admission.ts",
  ]);
});

Deno.test("one rule asks the plugin's `forbids` for a decision", () => {
  const asking = sourcesWith(/\bjudge\.forbids\b/);
  assert.deepEqual(asking, ["src/rules/plugin_objection.ts"]);
});

Deno.test("only the examination and the end of a run assess the present state", () => {
  assert.deepEqual(importersOf(/\b(assess|assessVerdict|assessUnmanaged)\b/, "/classify/"), [
    "src/engine/decision/observer.ts",
    // This file assesses imagined failures.
    "src/features/audit/prediction.ts",
    "src/manager/examination/examine.ts",
    "src/manager/examination/unmanaged.ts",
  ]);
  const intoClassify = imports.filter(({ from, to }) =>
    folderOf(from) === "src/cli" && folderOf(to) === "src/classify"
  );
  assert.deepEqual(
    listed(intoClassify.filter(({ to, lazy }) => lazy || /\/(assess|classify)\.ts$/.test(to))),
    [],
  );
});

Deno.test("no report gathers evidence beside the examination", () => {
  const sources = imports.filter(({ from, to }) =>
    from === "src/manager/examination/sources.ts" && /^src\/(engine|features|manager\/protections)/.test(to)
  ).map(({ to }) => to);
  const reports = imports.filter(({ from, to }) =>
    folderOf(from) === "src/cli" && to.startsWith("src/manager/examination/")
  ).map(({ from }) => from);
  assert.ok(reports.includes("src/cli/commands/status.ts") && sources.length > 10);
  // The search for a cluster needs some results to decide on the config, and passes them on as `known`.
  const others = reports.filter((file) => file !== "src/cli/from_hosts.ts");
  assert.deepEqual(
    listed(imports.filter(({ from, to }) => others.includes(from) && sources.includes(to))),
    [],
  );
});
