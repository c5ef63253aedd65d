/**
 * Ends what an upgrade or a downgrade has begun on the cluster and on its nodes, while all members run on.
 *
 * @module
 */
import {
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
import type { Context } from "../context.ts";
import type { Bound } from "../context.ts";
import { again } from "./install.ts";
import { detailsOf } from "../details.ts";
import { cancellation } from "./path.ts";

/** Puts the program that the member runs back on its disk. */
export function takeBack(n: HostNode, context: Context) {
  const { installed } = context.seen.nodes[n.name] ?? {};
  return given(detailsOf(context.seen.nodes[n.name]).former, (former) => [
    step(
      `take-back:${n.name}`,
      run(sh`etcd_give_up ${context.options.unit} ${context.options.binary} ${again(context, former)}`),
      {
        title:
          `reinstall etcd ${former}, the running version, on ${n.name}, so that the next start does not use ${installed}`,
        on: node(n),
        effect: installs(n, former),
        idempotent: true,
        timeoutMs: 900_000,
      },
    ),
  ]);
}

/**
 * Cancels a downgrade that is under way. Until then no member can be upgraded, and no etcd of any version can join (seen with 3.6.17
 * and 3.7.4). After it an earlier version cannot start any more, so it must not wait on a disk. Only 3.6 and later report a
 * downgrade, and only their etcdctl can cancel it. `but`: the node that is upgraded next.
 */
export function cancelDowngrade(context: Context, but?: HostNode) {
  const told = (node: HostNode): string | undefined => detailsOf(context.seen.nodes[node.name]).downgrade;
  const on = context.nodes.filter((n) => told(n) !== undefined);
  return given(on.find((n) => n.name !== but?.name) ?? on[0], (at) => [
    ...context.nodes.filter((n) => n.name !== but?.name && waits(n, context)).flatMap((n) =>
      takeBack(n, context)
    ),
    // `|| true`: a downgrade ends by itself some seconds after its last member, and then there is nothing to cancel.
    step(
      `cancel:${at.name}`,
      run(sh`${etcdctl(context.options, endpoints(context))} downgrade cancel || true`),
      {
        title: `cancel the unfinished downgrade to ${told(at)}`,
        on: node(at),
        effect: nothing,
        onlyIf: setting(at, "downgrade", told(at) ?? ""),
      },
    ),
    step("wait-cancelled", wait(all(...on.map((n) => not(setting(n, "downgrade", told(n) ?? ""))))), {
      title: "wait until no member reports the downgrade",
      timeoutMs: 60_000,
    }),
  ]);
}

/** Whether another program than the one that runs waits on the disk for the next start. */
function waits({ name }: HostNode, { seen }: Context): boolean {
  const runs = memberOn(seen, name)?.version;
  return runs !== undefined && seen.nodes[name]?.installed !== runs &&
    detailsOf(seen.nodes[name]).former === runs;
}

/**
 * Why nobody joins during a downgrade: it would have to be cancelled first. Without `version:` a person downgrades by hand. And once
 * it is cancelled, an earlier program that a person has installed cannot start any more.
 */
export function cancelForbids(
  bound: Bound,
  change: Change,
  seen: Observation,
): Refusal | undefined {
  const { members, nodes } = seen;
  if (change.case !== "add" && change.case !== "replace" && change.case !== "repairWiped") return undefined;
  const to = Object.values(nodes).map((f) => detailsOf(f).downgrade).find((one) => one !== undefined);
  if (to === undefined) return undefined;
  const early = members.find((m) => {
    const facts = nodes[m.node ?? ""];
    const [next, runs] = [versionsIn([facts?.installed])[0], versionsIn([m.version])[0]];
    return next !== undefined && runs !== undefined && minorOf(next) < minorOf(runs) &&
      detailsOf(facts).former !== m.version;
  });
  if (bound.version !== undefined && early === undefined) return undefined;
  const cancel = cancellation(bound.etcd, bound.nodes, seen);
  const first = early && `install etcd ${early.version} again on ${early.node} without a restart, then `;
  return {
    rule: "S22",
    evidence: `the cluster is being downgraded to etcd ${to}, and no member can join meanwhile${
      early === undefined
        ? ""
        : `; ${memberText(early)} could not start if the downgrade were cancelled, because ${
          nodes[early.node ?? ""]?.installed
        } is installed there`
    }`,
    unblock: `finish the downgrade, or ${first ?? ""}run \`${cancel.command}\` on ${cancel.node}`,
    reason: { kind: "unsupported", what: "downgradeUnderWay", version: to },
    ...(early === undefined
      ? { remedies: [cancel] }
      : { preconditions: [{ kind: "installed", node: early.node, version: early.version }] }),
  };
}
