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
  type Member,
  node,
  preflightOn,
  recorded,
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

/** Starts a monitor on the node that the cluster does not notice. */
export const preflight = (n: HostNode, { options }: Context) =>
  step(
    `try:${n.name}`,
    run(sh`ceph_try ${n.name} ${monitorOn(n, options)} ${addressesOf(n, options)} ${monitors}`),
    {
      title: `check that a monitor can start on ${n.name}`,
      on: node(n),
      effect: preflightOn(n),
      timeoutMs: 120_000,
      unless: recorded(n),
    },
  );

/** S12: all that can fail on a node fails here, before the monitors notice the node. */
export const stage = (node: HostNode, context: Context, before = sh``) =>
  stageNode(
    node,
    layout(context, node),
    sh`${before}ceph_stage ${context.service} ${monitorOn(node, context.options)}`,
  );

/**
 * Fences a unit that systemd keeps starting on its empty disk. Each try looks like a running monitor for a moment, so the step that
 * creates the store could be skipped. A blank monitor is fenced already.
 */
export function endRetries(node: HostNode, context: Context) {
  const { unit, data } = context.seen.nodes[node.name] ?? {};
  return given(
    unit?.active === "activating" && data?.state === "empty",
    () => [fence(node, layout(context, node))],
  );
}

/** The mark `joining` says that no operator has disabled the unit. */
export const stageToJoin = (node: HostNode, context: Context) =>
  stage(node, context, sh`quorate_mark ${context.service} joining && `);

/** Creates an empty store with the key and the newest monmap, which only a quorum has. `wiped`: the member whose store it is. */
export function createStore(n: HostNode, context: Context, wiped?: Member) {
  const { unit, dataDir } = layout(context, n);
  const create = sh`quorate_disable ${unit} && ceph_make ${monitorOn(n, context.options)} ${
    addressesOf(n, context.options)
  }`;
  const unmark = sh`quorate_unmark ${context.service} seed intent`;
  // The marks of a bootstrap no longer apply. But `started` may be the only proof that a wiped member had data.
  const action = wiped === undefined
    ? run(sh`${unmark} started && ${create}`, { of: sh`ceph_hand ${monitors}`, on: anyVoter() })
    : run(sh`${unmark} && ${create} && ceph_relatch ${context.service} ${dataDir}`, {
      of: sh`ceph_hand ${monitors} ${wiped.id}`,
      on: anyVoter({ not: wiped.id }),
    });
  return step(`make:${n.name}`, action, {
    title:
      `create an empty store on ${n.name}, with the key and the monmap from the monitors that are in quorum`,
    on: node(n),
    effect: configures(n, "existing"),
    unless: running(n),
    retry: duringElection,
  });
}

/** The monitor copies the data first, and is in no monmap before it has the data. */
export const start = (n: HostNode, context: Context) =>
  step(`start:${n.name}`, run(sh`quorate_start ${layout(context, n).unit} later`), {
    title:
      `start the monitor on ${n.name}: it copies the data, then becomes a voter; writes pause for up to 5 s`,
    on: node(n),
    effect: starts(n, "existing", { votes: true }),
    unless: up(n),
  });

/** Starts a wiped member on its new store. */
export const startAgain = (n: HostNode, context: Context) =>
  step(`start-existing:${n.name}`, run(sh`quorate_start ${layout(context, n).unit} later`), {
    title: `start the monitor on ${n.name}`,
    on: node(n),
    effect: starts(n, "existing"),
    unless: up(n),
  });

/** A large store takes long to copy. */
export const waitJoined = (node: HostNode, context: Context) =>
  step(`wait-in-quorum:${node.name}`, wait(healthy(node)), {
    title: `wait until ${node.name} has the data, and is in the quorum`,
    timeoutMs: context.joinTimeoutMs,
  });

export const enable = (n: HostNode, context: Context) =>
  step(`boot:${n.name}`, run(sh`ceph_joined ${context.service} ${monitorOn(n, context.options)}`), {
    title: `enable the monitor to start at boot on ${n.name}`,
    on: node(n),
    effect: configures(n, "formed"),
    idempotent: true,
  });
