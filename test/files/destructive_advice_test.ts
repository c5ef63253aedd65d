/**
 * No advice of the core or of a built-in plugin has a step that deletes, resets, moves or overwrites data. Such advice names
 * a procedure of docs/procedures.md instead (`followProcedure`).
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { PROCEDURES } from "../../src/model/advice/advice_steps.ts";
import { stepsIn, withStepTexts } from "./advice_steps.ts";
import { sourceFiles } from "./source_files.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));

/** Advice puts a command in backticks. They are escaped, except in a string in double quotes. */
function commandsIn(line: string): readonly string[] {
  const plain = line.match(/"([^"\\]|\\.)*"/g)?.flatMap((text) => text.match(/(?<!\\)`.*?`/g) ?? []) ?? [];
  const escaped = line.match(/\\`.*?\\`/g) ?? [];
  return [...plain, ...escaped].map((quoted) => quoted.replaceAll(/\\?`/g, ""));
}

const DESTRUCTIVE_COMMAND = new RegExp(
  [
    /(^|[\s;&|/'`])(rm|rmdir|mv|cp|scp|rsync|dd|shred|truncate|mkfs\S*|wipefs|tar -?x\w*) /,
    /--election-type unclean|\bformat (-t|--cluster-id)|rm-cluster|pveceph purge|\b(etcd)?ctl\}?( --\S+)* del\b/,
    /\s>[^&=]|\s--?delete\b/,
    /kubeadm reset|--cluster-reset|--force-new-cluster|snapshot restore|ctl (compact|del)\b/,
    /zkCleanup|deleteall|kafka-storage\S* format|--mkfs|--inject-monmap|update-mon-db|monstore-tool.* rebuild/,
  ].map(({ source }) => source).join("|"),
);

/** An instruction begins a string, a sentence or a clause. */
const DESTRUCTIVE_INSTRUCTION = new RegExp(
  [
    /(["`]|[.,:;] |\b(and|or|[Tt]hen|[Oo]therwise|first) )/,
    /(delete|erase|wipe|reset|(re)?move|rename|overwrite|reformat|empty) (all |only )?/,
    /((them|that) out|\$\{?\w*(dir|path)\b|(its|the|their|that|this|those|these) (\w+ )?(data|logs?|WAL(?!-)|store|database|disk|latch|file .+latch)\b)/,
  ].map(({ source }) => source).join(""),
  "i",
);

/** The commands in advice that touch no data of a service, and why. */
const HARMLESS: readonly (readonly [RegExp, reason: string])[] = [
  [/^rm \$\{quote\(`\$\{binary\}\.quorate-failed`/, "Quorate's mark of a failed upgrade"],
  [/^rm \$\{mark\}$/, "the same mark, in a sentence"],
  [/^rm \/run\/quorate\/rebooting$/, "Quorate's mark of a planned reboot"],
  [/^remove --force-new-cluster from/, "removes the harmful flag"],
  [/^cp -p \$\{pem\} \$\{der\} && openssl crl /, "converts a revocation list"],
  [/^rm \$\{files\.join\(\\?" \\?"\)\} && systemctl daemon-reload/, "Quorate's own drop-in"],
  [/ inspect --format .* >\/etc\/\$\{name\}\.env\)$/, "saves a container's variables for its new unit"],
  [/^mv \$\{parked\} \$\{manifest\}$/, "starts a static pod"],
  [/^key=.* >\S+keyring$/, "the monitor's key, which is fetched from the cluster"],
  [/^echo rocksdb >/, "the name of the store's backend"],
  [/^ceph-mon --inject-monmap$|^--mkfs$|^ceph-mon --mkfs$/, "names a possible cause"],
];

/** These do not advise: they have the help, the simulator, and the text that custom plugins may still import. */
const NO_ADVICE = /^src\/(sim|cli\/help|cli\/check_on_hosts)\/|^src\/model\/advice\/manual_work\.ts$/;

/** Comments and the titles of steps are not advice. */
const withoutTitles = (source: string): string => source.replace(/\btitle:\s+.*|^\s*(\/?\*|\/\/|#).*/gm, "");

/** Scripts run the command of a remedy, and a shell function's advice has no backticks. */
function bareCommandsIn(line: string, hasRemedies: boolean): readonly string[] {
  const ofRemedy = hasRemedies ? /\bcommand(:| =) (sh)?["`](.*)/.exec(line)?.[3] : undefined;
  const ofShell = /\bquorate_refuse "(?:[^"\\]|\\.)*" "((?:[^"\\]|\\.)*)"/.exec(line)?.[1];
  return [ofRemedy, ofShell].filter((command) => command !== undefined);
}

function destructiveIn(source: string): readonly string[] {
  const hasRemedies = /do: "run",\s+node\b/.test(source);
  const isDestructive = (command: string) =>
    DESTRUCTIVE_COMMAND.test(command) && !HARMLESS.some(([harmless]) => harmless.test(command));
  const lines = withoutTitles(withStepTexts(source)).replaceAll(/\s*\\\n\s*/g, " ").split("\n").filter((
    line,
  ) =>
    DESTRUCTIVE_INSTRUCTION.test(line) ||
    [...commandsIn(line), ...bareCommandsIn(line, hasRemedies)].some(isDestructive)
  );
  // A step may also name a command without backticks.
  const steps = stepsIn(source).map(({ text }) => text).filter((text) =>
    isDestructive(text.replaceAll(/`.*?`/g, ""))
  );
  return [...lines.map((line) => line.trim()), ...steps];
}

Deno.test("the check of advice rejects each kind of destructive step, and accepts a procedure", () => {
  for (
    const advice of [
      "`or remove it from \\`members:\\`, then run \\`kubeadm reset\\` there`",
      '"if a disk is full, run `zkCleanup.sh -n 3`"',
      "`run \\`systemctl stop ${unit} && rm -r ${dataDir}\\``",
      "`run \\`cp -aT ${aside} ${dataDir}\\``",
      'remedies: [{ do: "run", node, command: `rm -rf ${dataDir}` }]',
      '"run `sudo rm -rf /var/lib/etcd`"',
      '"run `rsync -a --delete n1:/data/ /data`"',
      'quorate_refuse "$dir is full" "run rm -rf $dir"',
      "`delete ${dataDir} on ${node}`",
      '"remove its data directory"',
      '"delete the WAL"',
      'advise({ shell: "kubeadm reset", on: node })',
      "advise({ shell: `rm -rf ${dataDir}` })",
      'advise({ unset: ["its data", node] })',
      'const WIPE = "kubeadm reset -f"; advise({ shell: WIPE })',
      'advise({ repair: node, with: "kubeadm reset" })',
      'advise({ start: "etcd", with: "--force-new-cluster" })',
      'advise({ ...where, shell: "/bin/rm -r /data" })',
      'advise({ do: other, lines: ["etcdctl --endpoints=n1 del --prefix /"] })',
      'inShell("deleteall /quorate")',
      "const wipe = `rm -rf ${dir}`;\nadvise({ shell: `systemctl stop ${unit} && ${wipe}` })",
      'advise({ shell: `${tool("storage")} format -t x` })',
      'quorate_refuse "$dir is full" \\\n\t"run rm -rf $dir"',
      'advise({ stop: "etcd", lines: ["rm -r /var/lib/etcd"] })',
      '"stop the service, and move all its data aside"',
      '"inspect it. Otherwise delete the file `latch` on all nodes"',
      'quorate_refuse "$dir holds other data" "correct log.dirs, or move that data away"',
    ]
  ) assert.equal(destructiveIn(advice).length, 1, advice);
  assert.deepEqual(destructiveIn('"follow `quorate explain move-data-aside` for /data on n1"'), []);
});

Deno.test("no advice has a step that deletes, resets, moves or overwrites data", () => {
  const found = sourceFiles(/\.(ts|sh)$/).filter((file) => !NO_ADVICE.test(file)).flatMap((file) =>
    destructiveIn(Deno.readTextFileSync(ROOT + file)).map((line) => `${file}: ${line}`)
  );
  assert.deepEqual(found, []);
});

/** The commands of steps that are made elsewhere, so that the search cannot see them. A reviewer has to read each. */
const COMPUTED = [
  "plugins/ceph-mon/adopt/discovery.ts: keyCommand", // Overwrites the keyring with the cluster's key.
  "plugins/ceph-mon/check/access.ts: keyCommand",
  "plugins/ceph-mon/settings/cephx.ts: keyCommand",
  "plugins/etcd/adopt/obstacles.ts: etcdctlIn", // Only the name of a program.
  "plugins/etcd/check/alarms.ts: ctl", // Defines a shell function for etcdctl.
  "plugins/etcd/check/alarms.ts: onEachMember", // Compares hashes.
  "plugins/etcd/upgrade/cancel.ts: cancel.command", // Cancels a downgrade.
  "plugins/etcd/upgrade/refusals.ts: cancel.command",
  "plugins/kafka-kraft/broker/replica_check.ts: tool", // Only the name of a program.
  "plugins/kafka-kraft/static/refusals.ts: tool",
  "plugins/zookeeper/adopt/unsupported.ts: settings.initLimit", // Chooses two settings.
  "plugins/zookeeper/manual_advice.ts: command", // The callers of `inShell` are searched.
  "src/classify/repairs/data_fault.ts: systemctl", // Acts on a unit.
  "src/classify/repairs/reinstalled.ts: systemctl", // Acts on a unit.
  "src/classify/upkeep/maintenance.ts: end", // Ends a maintenance.
  "src/features/diagnosis/requirements/handshakes.ts: service.shell", // Not a step.
  "src/playbook/checks/without_unit.ts: members.flatMap", // Saves and replaces the variables, and restarts the member.
  "src/rules/clients/reports.ts: command", // Restarts a client.
  "src/rules/data/s27_diverged.ts: disable",
  "src/rules/data/s27_stored_histories.ts: disable",
  "src/rules/hosts/node_fit.ts: enable", // Acts on a unit.
  "src/rules/hosts/node_fit.ts: systemctl",
  "src/rules/quorum/s24_unknown_quorum.ts: restart", // Acts on a unit.
  "src/rules/recovery/s19_recover_not_needed.ts: commandText", // A Quorate command.
  "src/supervisors/container/adoption.ts: cli", // Only the name of a program.
];

Deno.test("no further step takes its command from elsewhere", () => {
  const computed = sourceFiles(/\.ts$/).flatMap((file) =>
    stepsIn(Deno.readTextFileSync(ROOT + file))
      .flatMap(({ step }) => [step.shell ?? [], step.with ?? [], step.lines ?? []].flat())
      .flatMap((command) =>
        [...command.matchAll(/(?:^[`(]?|(?:&&|[;|]|sudo) )\$\{([\w.]+)/g)].map(([, name]) => name)
      )
      .map((expression) => `${file}: ${expression}`)
  );
  assert.deepEqual([...new Set(computed)].sort(), COMPUTED);
});

Deno.test("each procedure is in the manual, and begins with its condition", () => {
  const sections = Deno.readTextFileSync(`${ROOT}docs/procedures.md`).split(/^## /m).slice(1);
  assert.deepEqual(sections.map((section) => section.split("\n")[0]), PROCEDURES);
  for (const section of sections) assert.match(section, /^\S+\n\nOnly if /);
});
