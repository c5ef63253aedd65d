/**
 * The steps with which a monitor joins a running cluster.
 *
 * A monitor that has never been in a quorum accepts the monmap of any monitor that has, even an old one. Together with a removed
 * monitor that is back, it could serve without the writes since that removal (seen on 16.2.15). So it must not start at boot
 * beside whichever monitor is up first after a power cut: its unit is enabled only when it has joined.
 *
 * @module
 */
import {
  anyVoter,
  configures,
  fence,
  given,
  healthy,
  type HostNode,
  joinedWithData,
  type Member,
  node,
  nothing,
  preflightOn,
  run,
  running,
  sh,
  stageNode,
  starts,
  step,
  up,
  wait,
} from "quorate";
import { type Context, duringElection, layout, monitors } from "./context.ts";
import { addressesOf, monitorOn } from "./options.ts";
import { flagsLikePeers } from "./settings/joiner.ts";

/** Starts a test monitor on the node, isolated from the cluster, with the flags that the join will write. */
export function preflight(host: HostNode, { options, seen }: Context) {
  const flags = flagsLikePeers(host, { options, seen });
  const addresses = addressesOf(host, options);
  return step(
    `try:${host.name}`,
    run(sh`ceph_try ${host.name} ${monitorOn(host, options)} ${addresses} ${[monitors, ...flags]}`),
    {
      title: `check that a monitor can start on ${host.name}`,
      on: node(host),
      effect: preflightOn(host),
      timeoutMs: 120_000,
      unless: joinedWithData(host),
    },
  );
}

/** S12: prepares the node, so that a fault of the host shows before the cluster is involved. */
export const stage = (node: HostNode, context: Context, before = sh``) =>
  stageNode(
    node,
    layout(context, node),
    sh`${before}ceph_stage ${context.service} ${monitorOn(node, context.options)}`,
  );

/**
 * Fences a unit that systemd keeps restarting on its empty disk. Each attempt briefly looks like a running
 * monitor, so the step that creates the store could be skipped. A monitor with a blank store is already
 * fenced.
 */
export function endRetries(node: HostNode, context: Context) {
  const { unit, data } = context.seen.nodes[node.name] ?? {};
  return given(
    unit?.active === "activating" && data?.state === "empty",
    () => [fence(node, layout(context, node))],
  );
}

/**
 * Stages the node, and writes the mark `joining`. The mark shows that the unit is disabled for the join, and
 * not by an operator.
 */
export const stageToJoin = (node: HostNode, context: Context) =>
  stage(node, context, sh`quorate_mark ${context.service} joining && `);

/**
 * Ends a quorum that still includes the wiped monitor. That quorum stores no write, and the new store needs
 * the monmap of its successor.
 */
export const electWithout = (wiped: Member) =>
  step("elect", run(sh`ceph_elect_without ${wiped.id}`), {
    title: `call an election if the other monitors still wait for ${wiped.id}`,
    on: anyVoter({ not: wiped.id }),
    effect: nothing,
    idempotent: true,
  });

/**
 * Creates an empty store with the key and the newest monmap, which only a quorum has. `wiped` is the member
 * that is being repaired, if any.
 */
export function createStore(host: HostNode, context: Context, wiped?: Member) {
  const { unit, dataDir } = layout(context, host);
  const create = sh`quorate_disable ${unit} && ceph_make ${monitorOn(host, context.options)} ${
    addressesOf(host, context.options)
  }`;
  const unmark = sh`quorate_unmark ${context.service} seed intent`;
  // Delete the marks of a bootstrap. A wiped member keeps the mark `started`, which may be the only proof
  // that it had data.
  const action = wiped === undefined
    ? run(sh`${unmark} started && ${create}`, { of: sh`ceph_hand ${monitors}`, on: anyVoter() })
    : run(sh`${unmark} && ${create} && ceph_relatch ${context.service} ${dataDir}`, {
      of: sh`ceph_hand ${monitors} ${wiped.id}`,
      on: anyVoter({ not: wiped.id }),
    });
  return step(`make:${host.name}`, action, {
    title:
      `create an empty store on ${host.name}, with the key and the monmap from the monitors that are in quorum`,
    on: node(host),
    effect: configures(host, "existing"),
    unless: running(host),
    retry: duringElection,
  });
}

/** Starts a new monitor. It copies the data first, and is added to the monmap only afterwards. */
export const start = (host: HostNode, context: Context) =>
  step(`start:${host.name}`, run(sh`quorate_start ${layout(context, host).unit} later`), {
    title:
      `start the monitor on ${host.name}: it copies the data, then becomes a voter; writes pause for up to 5 s`,
    on: node(host),
    effect: starts(host, "existing", { votes: true }),
    unless: up(host),
  });

/** Starts a wiped member on its new store. */
export const startAgain = (host: HostNode, context: Context) =>
  step(`start-existing:${host.name}`, run(sh`quorate_start ${layout(context, host).unit} later`), {
    title: `start the monitor on ${host.name}`,
    on: node(host),
    effect: starts(host, "existing"),
    unless: up(host),
  });

/** Waits until the monitor is in the quorum. A large store takes a long time to copy. */
export const waitJoined = (node: HostNode, context: Context) =>
  step(`wait-in-quorum:${node.name}`, wait(healthy(node)), {
    title: `wait until ${node.name} has the data, and is in the quorum`,
    timeoutMs: context.joinTimeoutMs,
  });

export const enable = (host: HostNode, context: Context) =>
  step(`boot:${host.name}`, run(sh`ceph_joined ${context.service} ${monitorOn(host, context.options)}`), {
    title: `enable the monitor to start at boot on ${host.name}`,
    on: node(host),
    effect: configures(host, "formed"),
    idempotent: true,
  });
