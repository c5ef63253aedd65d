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
import { called, minorIn } from "./next_version.ts";

/** Enables the downgrade to `minor`, and waits until all members have converted their data. */
export function enableDowngrade(
  minor: number,
  { node: n, seen }: Facts<"downgrade", unknown>,
  context: Context,
) {
  const [to, form] = [called(minor), `${called(minor)}.0`];
  const ctl = etcdctl(context.options, endpoints(context));
  const nodes = context.nodes.filter(({ name }) => seen.members.some((m) => m.node === name));
  // etcdctl before 3.6 cannot do this, and may be installed on the first node already. Members come first: only they have a status.
  const at = minorIn(seen.nodes[n.name]?.installed) !== minor
    ? n
    : [...nodes, ...context.nodes].find(({ name }) => (minorIn(seen.nodes[name]?.installed) ?? 0) > minor) ??
      n;
  return [
    step(`go-back:${n.name}`, run(sh`${ctl} downgrade validate ${to} && ${ctl} downgrade enable ${to}`), {
      title: `enable the downgrade of the cluster to ${to}`,
      on: node(at),
      effect: nothing,
      unless: setting(nodes.includes(at) ? at : n, "downgrade", form),
      // Some seconds after the last member has its new version, the cluster version rises, and a former downgrade ends.
      retry: { forMs: 60_000, everyMs: 500, when: "etcdserver: " },
    }),
    step(
      "wait-stored",
      wait(all(...nodes.flatMap((one) => [healthy(one), ...converted(one, form, at, context)]))),
      {
        title: `wait until all members store their data in the format of ${to}`,
        timeoutMs: 120_000,
      },
    ),
  ];
}

/**
 * Whether the member on `n` has converted its data to `form`. Just after an upgrade, members still report the earlier format: their
 * cluster version has not risen yet. So the format only counts in a status that also reports the downgrade.
 *
 * etcdctl 3.5 prints neither. If the check of `n` has no other source, the later etcdctl on `at` asks for the status.
 */
function converted(n: HostNode, form: string, at: HostNode, { seen, options }: Context): readonly Probe[] {
  const facts = seen.nodes[n.name];
  const member = memberOn(seen, n.name);
  const url = member && ownEndpoint(member, n, options);
  if (detailsOf(facts).stored !== undefined || minorIn(facts?.installed) !== 305 || url === undefined) {
    return [setting(n, "downgrade", form), setting(n, "stored", form)];
  }
  const status = sh`${etcdctl(options, [url], "json")} endpoint status`;
  const [stored, target] = [`"storageVersion":"${form}"`, `"targetVersion":"${form}"`];
  return [answers(sh`${status} | grep -F ${stored} | grep -qF ${target}`, node(at))];
}
