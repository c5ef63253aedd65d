/**
 * Cancels an unfinished upgrade or downgrade. No member restarts for this.
 *
 * @module
 */
import {
  advise,
  all,
  type Change,
  given,
  type HostNode,
  installs,
  memberOn,
  memberText,
  minorOf,
  node,
  not,
  nothing,
  type Observation,
  type Refusal,
  run,
  setting,
  sh,
  step,
  versionsIn,
  wait,
} from "quorate";
import { endpoints, etcdctl } from "../etcdctl.ts";
import type { Bound, Context } from "../context.ts";
import { reinstallArguments } from "./install.ts";
import { detailsOf } from "../details.ts";
import { cancellation } from "./refusals.ts";

/** Reinstalls the version that the member is running. */
export function reinstallRunningVersion(host: HostNode, context: Context) {
  const { installed } = context.seen.nodes[host.name] ?? {};
  const { unit, binary } = context.options;
  return given(detailsOf(context.seen.nodes[host.name]).former, (former) => [
    step(
      `take-back:${host.name}`,
      run(sh`etcd_give_up ${unit} ${binary} ${reinstallArguments(context, former)}`),
      {
        title:
          `reinstall etcd ${former}, the running version, on ${host.name}, so that the next start does not use ${installed}`,
        on: node(host),
        effect: installs(host, former),
        idempotent: true,
        timeoutMs: 900_000,
      },
    ),
  ]);
}

/**
 * Cancels an unfinished downgrade. Until then, no member can be upgraded, and none can join (seen with 3.6.17 and
 * 3.7.4). Afterwards the earlier version cannot start, so it must not stay installed on any node. Only 3.6 and
 * later report a downgrade, and only their etcdctl can cancel it.
 */
export function cancelDowngrade(context: Context, upgradedNext?: HostNode) {
  const targetOn = (node: HostNode): string | undefined => detailsOf(context.seen.nodes[node.name]).downgrade;
  const reporting = context.nodes.filter((n) => targetOn(n) !== undefined);
  const runner = reporting.find((n) => n.name !== upgradedNext?.name) ?? reporting[0];
  if (runner === undefined) return [];
  const toReinstall = context.nodes.filter((node) =>
    node.name !== upgradedNext?.name && hasPendingVersion(node, context)
  );
  return [
    ...toReinstall.flatMap((n) => reinstallRunningVersion(n, context)),
    // A downgrade ends automatically some seconds after its last member. Then there is nothing to cancel.
    step(
      `cancel:${runner.name}`,
      run(sh`${etcdctl(context.options, endpoints(context))} downgrade cancel || true`),
      {
        title: `cancel the unfinished downgrade to ${targetOn(runner)}`,
        on: node(runner),
        effect: nothing,
        onlyIf: setting(runner, "downgrade", targetOn(runner) ?? ""),
      },
    ),
    step(
      "wait-cancelled",
      wait(all(...reporting.map((n) => not(setting(n, "downgrade", targetOn(n) ?? ""))))),
      {
        title: "wait until no member reports the downgrade",
        timeoutMs: 60_000,
      },
    ),
  ];
}

/** Whether Quorate has installed a version that the member will run only after its next start. */
function hasPendingVersion({ name }: HostNode, { seen }: Context): boolean {
  const runs = memberOn(seen, name)?.version;
  return runs !== undefined && seen.nodes[name]?.installed !== runs &&
    detailsOf(seen.nodes[name]).former === runs;
}

/**
 * Refuses a join during a downgrade that Quorate must not cancel. That is the case if the config has no
 * `version:`, because an operator then began the downgrade. It is also the case if an operator has installed
 * an earlier version, which could not start after the cancellation.
 */
export function cancelForbids(
  bound: Bound,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const { members, nodes } = seen;
  if (change.case !== "add" && change.case !== "replace" && change.case !== "repairWiped") return undefined;
  const to = Object.values(nodes).map((f) => detailsOf(f).downgrade).find((version) => version !== undefined);
  if (to === undefined) return undefined;
  const endangered = members.find((member) => {
    const facts = nodes[member.node ?? ""];
    const next = versionsIn([facts?.installed])[0];
    const runs = versionsIn([member.version])[0];
    const isEarlierInstalled = next !== undefined && runs !== undefined && minorOf(next) < minorOf(runs);
    const canReinstall = detailsOf(facts).former === member.version;
    return isEarlierInstalled && !canReinstall;
  });
  if (bound.version !== undefined && endangered === undefined) return undefined;
  const cancel = cancellation(bound.etcd, bound.nodes, seen);
  const installed = nodes[endangered?.node ?? ""]?.installed;
  const danger = endangered === undefined
    ? ""
    : `; ${
      memberText(endangered)
    } could not start if the downgrade were cancelled, because ${installed} is installed there`;
  const reinstall = endangered &&
    advise({ install: `etcd ${endangered.version} again on ${endangered.node} without a restart` });
  return {
    rule: "S22",
    evidence: `the cluster is being downgraded to etcd ${to}, and no member can join meanwhile${danger}`,
    unblock: advise(
      // etcd reports the target as X.Y.0, but `version:` would take that for an exact patch release.
      bound.version === undefined
        ? {
          to: "finish the downgrade",
          set: `\`version:\` to "${
            to.split(".", 2).join(".")
          }", and \`downgrade: true\` under policy.upgrade`,
        }
        : {
          to: "finish the downgrade",
          do: advise({ check: "that `version:` asks for it" }, "and", { run: "quorate plan" }),
        },
      "or",
      { to: "cancel it", do: advise(reinstall, "and", { shell: cancel.command, on: cancel.node }) },
    ),
    reason: { kind: "unsupported", what: "downgradeUnderWay", version: to },
    ...(endangered === undefined
      ? { remedies: [cancel] }
      : { preconditions: [{ kind: "installed", node: endangered.node, version: endangered.version }] }),
  };
}
