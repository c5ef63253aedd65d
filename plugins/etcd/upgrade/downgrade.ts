/**
 * The steps that downgrade one member of etcd (downgrade guides of 3.6 and 3.7).
 *
 * An earlier version cannot start on the data of a later one. So `etcdctl downgrade enable` comes first: each member converts its
 * data to the earlier format while it runs. Only then is the earlier program installed on the first node. From then on, members
 * of both versions serve together. If a member does not start with the earlier version, the later one is put back.
 *
 * @module
 */
import {
  all,
  answers,
  type Facts,
  healthy,
  type HostNode,
  memberOn,
  node,
  nothing,
  type Probe,
  run,
  setting,
  sh,
  step,
  wait,
} from "quorate";
import { detailsOf } from "../details.ts";
import { endpoints, etcdctl, ownEndpoint } from "../etcdctl.ts";
import type { Context } from "../context.ts";
import { minorIn, minorText } from "./next_version.ts";
import { ETCD_3_5 } from "../versions/minors.ts";

/** Enables the downgrade to `minor`, and waits until all members have converted their data. */
export function enableDowngrade(
  minor: number,
  { node: host, seen }: Facts<"downgrade", unknown>,
  context: Context,
) {
  const to = minorText(minor);
  const format = `${minorText(minor)}.0`;
  const ctl = etcdctl(context.options, endpoints(context));
  const nodes = context.nodes.filter(({ name }) => seen.members.some((m) => m.node === name));
  // etcdctl before 3.6 has no `downgrade`, and the first node may already have that version. Then use another
  // node, preferably a member's, because only members report their version.
  const hasLaterVersion = ({ name }: HostNode): boolean =>
    (minorIn(seen.nodes[name]?.installed) ?? 0) > minor;
  const isDowngraded = minorIn(seen.nodes[host.name]?.installed) === minor;
  const runner = isDowngraded ? [...nodes, ...context.nodes].find(hasLaterVersion) ?? host : host;
  return [
    step(`go-back:${host.name}`, run(sh`${ctl} downgrade validate ${to} && ${ctl} downgrade enable ${to}`), {
      title: `enable the downgrade of the cluster to ${to}`,
      on: node(runner),
      effect: nothing,
      unless: setting(nodes.includes(runner) ? runner : host, "downgrade", format),
      // Some seconds after the last member has its new version, the cluster version rises, and a former downgrade ends.
      retry: { forMs: 60_000, everyMs: 500, when: "etcdserver: " },
    }),
    step(
      "wait-stored",
      wait(
        all(...nodes.flatMap((member) => [healthy(member), ...converted(member, format, runner, context)])),
      ),
      {
        title: `wait until all members store their data in the format of ${to}`,
        timeoutMs: 120_000,
      },
    ),
  ];
}

/**
 * Whether the member has converted its data to `format`. Just after an upgrade, members still report the earlier
 * format, because the cluster version has not risen yet. So the format counts only in a status that also reports
 * the downgrade.
 *
 * etcdctl 3.5 prints neither. If the node check has no other source, the later etcdctl on `runner` asks.
 */
function converted(
  host: HostNode,
  format: string,
  runner: HostNode,
  { seen, options }: Context,
): readonly Probe[] {
  const facts = seen.nodes[host.name];
  const member = memberOn(seen, host.name);
  const url = member && ownEndpoint(member, host, options, seen);
  const checkLacksFormat = detailsOf(facts).stored === undefined && minorIn(facts?.installed) === ETCD_3_5;
  if (!checkLacksFormat || url === undefined) {
    return [setting(host, "downgrade", format), setting(host, "stored", format)];
  }
  const status = sh`${etcdctl(options, [url], "json")} endpoint status`;
  const stored = `"storageVersion":"${format}"`;
  const target = `"targetVersion":"${format}"`;
  return [answers(sh`${status} | grep -F ${stored} | grep -qF ${target}`, node(runner))];
}
