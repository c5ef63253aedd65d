/**
 * Derives snapshots, backups, `recover` and `restore` from the three commands of the short form.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { outputOf } from "../checks/answers.ts";
import { askHosts, hostsProbed, noLogEnd } from "../checks/survey.ts";
import type { DiskLoad, Survey } from "../contract/plugin.ts";
import { type Command, sh } from "../dsl/command.ts";
import { nothing } from "../dsl/effect.ts";
import { quote } from "../dsl/render.ts";
import { given, refuse, run, type Step, step } from "../dsl/step.ts";
import type { BackupCommands } from "../dsl/task.ts";
import { node as stepOn } from "../dsl/where.ts";
import type { AllOperations, ChangeOf } from "../standard/operations.ts";
import {
  loadSnapshot,
  type NewCluster,
  prepareNewCluster,
  putSnapshot,
  readyIn,
} from "../standard/recovery.ts";
import { type PlanContext, snapshotSteps } from "../standard/steps.ts";
import { onNode } from "./endpoints.ts";
import { DISK_ID, idsFileOf, PENDING, recordsIds } from "./identity.ts";
import { dataScript, firstStartOf, inTurn, script, writeSettings } from "./scripts.ts";
import type { BaseOptions, FirstStart, OnNode, RaftFacts, Spec } from "./spec.ts";
import { secondsFor } from "./timeouts.ts";

type Context = PlanContext<BaseOptions>;

/**
 * A working directory that the unit's user can reach. `on` is the argument of the author's commands, whose `file` is in that
 * directory.
 */
interface Work {
  readonly dir: string;
  readonly on: OnNode<BaseOptions> & { readonly file: string };
}

/** A backup may run beside a change, so each has its own directory. */
function workOf(
  spec: Spec,
  node: HostNode,
  { service, options }: Pick<Context, "service" | "options">,
  purpose: "backup" | "change",
): Work {
  const dir = `/var/lib/quorate/${service}/${purpose}-work`;
  return { dir, on: { ...onNode(spec, node, options), file: `${dir}/backup` } };
}

const takeTitle = ({ quorumRead }: Spec): string =>
  quorumRead ? "take a snapshot after a read through a majority" : "take a snapshot";
const testTitle = ({ restoreServer }: Spec): string =>
  restoreServer
    ? "restore the snapshot into a temporary server in a private network"
    : "restore the snapshot into a temporary directory, without starting the service";

const take = (spec: Spec, { dir, on }: Work, file: string): Command =>
  inTurn(
    spec.quorumRead && sh`raft_run ${script("quorumRead", spec.quorumRead(on))} >/dev/null`,
    sh`raft_backup ${dir} ${file} ${on.options.dataDir} ${script("backup", spec.backup?.(on))}`,
  );

const restoreOf = (spec: Spec, { on }: Work): FirstStart =>
  firstStartOf(spec, "restore", spec.restore?.(on) ?? {});

/** A temporary server may be the only one that knows the new cluster id, so the same script records it. */
function restoreCommand(spec: Spec, work: Work): Command | undefined {
  const restore = restoreOf(spec, work).beforeStart;
  if (restore === undefined || !spec.restoredClusterId) return restore;
  return inTurn(
    sh`( ${restore}\n)`,
    sh`cluster=$( ${spec.restoredClusterId(work.on)}\n)`,
    sh`echo "$cluster" ${spec.idOf?.(work.on) ?? PENDING} >${idsFileOf(spec)}`,
  );
}

/** The last arguments of `raft_restore_into`. */
function restoreArguments(spec: Spec, work: Work): Command {
  const { on } = work;
  const restore = script("restore", restoreCommand(spec, work));
  if (!spec.restoreServer) return sh`${restore}`;
  const server = script("restoreServer", spec.restoreServer(on));
  return sh`${restore} ${server} ${on.address} ${on.options.dataDir}`;
}

const testRestore = (spec: Spec, work: Work, file: string): Command =>
  sh`raft_test_restore ${work.dir} ${file} ${restoreArguments(spec, work)}`;

export const snapshotOperation = (spec: Spec): AllOperations<Context>["snapshot"] => (context, leaving) => {
  if (spec.backup === undefined) {
    const evidence =
      `the plugin ${spec.name} has no \`backup\`, so no snapshot can be taken before the change`;
    const unblock = advise({ add: ["`backup`", "the plugin"] }, "or", { set: "policy.backup: false" });
    const reason = { kind: "wrongStep", step: "snapshot" } as const;
    return given(
      context.backup,
      () => [step("snapshot", refuse({ rule: "S18", evidence, unblock, reason }))],
    );
  }
  return snapshotSteps(context, leaving, "snapshot", (file, node) => ({
    title: takeTitle(spec),
    command: take(spec, workOf(spec, node, context, "change"), file),
  }));
};

export function backupOf(spec: Spec): BackupCommands<RaftFacts> {
  const work = ({ node, service, options }: { node: HostNode; service: string; options: RaftFacts }): Work =>
    workOf(spec, node, { service, options: options.options }, "backup");
  return {
    titles: { take: takeTitle(spec), verify: testTitle(spec) },
    data: ({ options: { options } }) => options.dataDir + (spec.data.sharesDir ? `/${spec.data.file}` : ""),
    take: (facts) => take(spec, work(facts), facts.file),
    verify: (facts) => testRestore(spec, work(facts), facts.file),
    ...!spec.restore && { cannotVerify: true },
  };
}

/** The functions that each command needs, and that the plugin lacks. */
export function missingFunctions(
  { restore, backupOffline, data }: Spec,
): Readonly<Record<"restore" | "recover", readonly string[]>> {
  const missing = (needed: object): readonly string[] =>
    Object.entries(needed).filter(([, value]) => value === undefined).map(([name]) => name);
  return {
    restore: missing({ restore }),
    recover: missing({ restore, backupOffline, "data.logEnd": data.logEnd }),
  };
}

/** A non-voter has no latch, and so no recorded ids. After its fence, nothing else would show whose data it has. */
export function recordIdsBeforeFence(
  spec: Spec,
  change: ChangeOf<"recover" | "restore">,
  { seen, options }: Context,
): readonly Step[] {
  if (!recordsIds(spec)) return [];
  return [...change.others, change.node].flatMap((node) => {
    const { latch, view } = seen.nodes[node.name] ?? {};
    if (latch !== "none" || view?.identity === undefined) return [];
    const command =
      sh`raft_complete_ids ${options.dataDir} ${view.identity.clusterId} ${view.identity.memberId}`;
    return step(`record-ids:${node.name}`, run(command), {
      title: `record whose data ${node.name} has`,
      on: stepOn(node),
      effect: nothing,
      idempotent: true,
    });
  });
}

/** The time for what Quorate does around the author's commands. */
const OVERHEAD_MS = 300_000;

/** The copy of the data, `backupOffline` and `restore` may each take all of `copyTimeout`. */
const recoveryLimitMs = (spec: Spec, options: BaseOptions): number =>
  3 * secondsFor("copy", spec, options) * 1000 + OVERHEAD_MS;

/** `recover` is a restore of a backup that is made from the stopped member's files. */
export function newCluster(
  spec: Spec,
  change: ChangeOf<"recover" | "restore">,
  context: Context,
): NewCluster<string> {
  const { node } = change;
  const { unit, dataDir } = context.options;
  const work = workOf(spec, node, context, "change");
  const start = restoreOf(spec, work);
  const source = `/var/lib/quorate/${context.service}/restore-source`;
  const id = spec.idOf?.(work.on) ?? PENDING;
  const prepare = inTurn(
    sh`quorate_data_dir ${unit} ${dataDir}`,
    sh`raft_prepare_cluster ${work.dir} ${source} ${dataDir} ${id} ${restoreArguments(spec, work)}`,
  );
  const title = `prepare the data of a new cluster of one on ${node.name}`;
  const timeoutMs = recoveryLimitMs(spec, context.options);
  // The settings change last, because the former cluster needs its own if the recovery is given up.
  const common = { unit: [], start: inTurn(...writeSettings(spec, start), sh`quorate_start_own ${unit}`) };
  if (change.case === "recover") {
    const backup = script("backupOffline", spec.backupOffline?.(work.on));
    const copy = sh`raft_backup_offline ${work.dir} ${source} ${dataDir} ${backup}`;
    return {
      ...common,
      whose: change.memberId,
      steps: [{ ...prepareNewCluster(node, inTurn(copy, prepare), title), timeoutMs }],
    };
  }
  const steps = [
    putSnapshot(node, change.snapshot, source),
    { ...loadSnapshot(node, testRestore(spec, work, source)), title: testTitle(spec), timeoutMs },
    { ...prepareNewCluster(node, prepare, title), timeoutMs },
  ];
  return { ...common, whose: change.memberId ?? "none", steps };
}

const loadOf = (spec: Spec, options: BaseOptions): DiskLoad => ({
  timeoutMs: recoveryLimitMs(spec, options),
  command(node, { service }) {
    const work = workOf(spec, node, { service, options }, "change");
    const backup = script("backupOffline", spec.backupOffline?.(work.on));
    return sh`raft_test_recovery ${work.dir} ${options.dataDir} ${backup} ${restoreArguments(spec, work)}`;
  },
  // `data.logEnd` is read by the service itself, so the survey's result needs no correction.
  read: (_, { log }) => ({ log }),
});

export const surveyOf = (spec: Spec, options: BaseOptions): Survey => ({
  ...missingFunctions(spec).recover.length === 0 && { load: loadOf(spec, options) },
  timeoutMs: 2 * secondsFor("logEnd", spec, options) * 1000 + OVERHEAD_MS,
  ask: (_, silent) =>
    [
      ...askHosts(silent, [options.port]),
      `ask log 0 raft_log_end "$dir" ${quote(dataScript(spec, "logEnd", options))} ${
        secondsFor("logEnd", spec, options)
      }`,
      `ask ready 0 quorate_ready "$dir" ${DISK_ID}`,
      "wait",
    ].join("\n"),
  read(asks, silent) {
    const [, term, index] = /^(\d+) (\d+)$/.exec(outputOf(asks.log)?.trim() ?? "") ?? [];
    const end = term && index
      ? { log: { term: BigInt(term), index: BigInt(index) } }
      : noLogEnd(asks.log, "`data.logEnd` of the plugin did not print TERM INDEX");
    return { ...end, ...hostsProbed(asks, silent), ready: readyIn(asks.ready) };
  },
});
