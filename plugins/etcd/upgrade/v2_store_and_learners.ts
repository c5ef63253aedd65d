/**
 * Checks and prepares the data of the members before a later minor version of etcd reads it.
 *
 * @module
 */
import {
  anyVoter,
  derived,
  type Facts,
  given,
  type HostNode,
  node,
  nothing,
  preflightOn,
  run,
  sh,
  step,
} from "quorate";
import { endpoints, etcdctl } from "../etcdctl.ts";
import { URLS } from "../late_values.ts";
import type { Context } from "../context.ts";
import { versionForJoin } from "./version_to_install.ts";
import { minorIn } from "./next_version.ts";
import { ETCD_3_4, ETCD_3_5, ETCD_3_6 } from "../versions/minors.ts";

/** Checks the data of every member before the first one is upgraded: 3.6 cannot read all data, and reads some differently. */
export const checkDataForUpgrade = ({ from, to }: Facts<"upgrade", unknown>, context: Context) =>
  given(mayBeUpgradeTo36(from, to), () => checkEachMember(context));

/** Keeps 3.6 from mistaking voters for learners; see {@linkcode rewriteVoters}. */
export const rewriteVotersForUpgrade = ({ from, to }: Facts<"upgrade", unknown>, context: Context) =>
  given(mayBeUpgradeTo36(from, to), () => rewriteVoters(context));

const mayBeUpgradeTo36 = (from: string | undefined, to: string | undefined): boolean =>
  (minorIn(from) ?? ETCD_3_5) === ETCD_3_5 && (minorIn(to) ?? ETCD_3_6) === ETCD_3_6;

/** A node that joins members of 3.5 with 3.6 gets their data, so it needs the same preparation as an upgrade. */
export function checkDataForJoin(node: HostNode, context: Context) {
  const next = minorIn(versionForJoin(context.options, node, context.seen) ?? installedOn(node, context));
  const hasOlderMember = context.seen.members.some((m) =>
    m.node !== node.name && minorIn(m.version) === ETCD_3_5
  );
  return given(next === ETCD_3_6 && hasOlderMember, () => checkAndRewrite(context));
}

/**
 * Runs the checks of `checkDataForUpgrade` before a 3.5 member is restarted for its settings, if an operator
 * has installed 3.6 on its node.
 */
export const checkDataForRestart = (node: HostNode, version: string | undefined, context: Context) =>
  given(
    minorIn(version) === ETCD_3_5 && minorIn(installedOn(node, context)) === ETCD_3_6,
    () => checkAndRewrite(context),
  );

const installedOn = (node: HostNode, { seen }: Context): string | undefined =>
  seen.nodes[node.name]?.installed;
const checkAndRewrite = (context: Context) => [...checkEachMember(context), ...rewriteVoters(context)];

const checkEachMember = ({ seen, nodes, options }: Context) => {
  const ids = seen.members.map((m) => m.id);
  return nodes.filter((node) => seen.members.some((m) => m.node === node.name && m.health === "healthy")).map(
    (host) =>
      step(`check-data:${host.name}`, run(sh`etcd_check_data ${host.name} ${options.dataDir} ${ids}`), {
        title: `check that etcd 3.6 can start with the data of ${host.name}`,
        on: node(host),
        // The check reads all data of a voter, so it must not run on all voters at the same time.
        effect: preflightOn(host, { once: true }),
        idempotent: true,
        timeoutMs: 600_000,
      }),
  );
};

/**
 * Makes etcd store each voter again, with unchanged URLs. 3.5.1 to 3.5.19 did not write promotions to the store
 * that 3.6 reads. So 3.6 mistakes such a voter for a learner, and does not start if it finds two. Since 3.5.20, a
 * member rewrites another's entry when that one restarts, so the result depends on the order of the restarts
 * (etcd-io/etcd#19557; seen with 3.5.12, 3.5.33, 3.6.17).
 */
function rewriteVoters(context: Context) {
  const ctl = etcdctl(context.options, endpoints(context));
  const [first, ...others] = context.seen.members.filter((m) => m.role === "voter").map((member) =>
    sh`${ctl} member update ${member.id} --peer-urls=${derived(`${URLS}${member.id}`)}`
  );
  return given(first, (firstUpdate) => [
    step("record-voters", run(others.reduce((chain, next) => sh`${chain} && ${next}`, firstUpdate)), {
      title:
        "rewrite each voter's entry in the member list, so that etcd 3.6 does not mistake the voter for a learner",
      on: anyVoter(),
      effect: nothing,
      idempotent: true,
      retry: { forMs: 30_000, everyMs: 500 },
    }),
  ]);
}

/**
 * Writes a key before 3.5 starts. etcd 3.4 stores the index of the last applied entry with each write of a key, but not with
 * a change of members. If no key was written after the last change of members, 3.5.26 and later apply these changes again.
 * They then mark members as removed that a later change has added again. 3.5 ignores these marks. 3.6 does not: its first
 * member tells all others that they were removed, and they exit (seen with 3.4.23, 3.5.33, 3.6.17;
 * CleanupZombieMembersIfNeeded in 3.5).
 */
export const writeKeyBeforeUpgrade = (
  { node: host, from, to }: Facts<"upgrade", unknown>,
  context: Context,
) =>
  given(minorIn(from) === ETCD_3_4 && minorIn(to) === ETCD_3_5, () => {
    const ctl = etcdctl(context.options, endpoints(context));
    return [
      step(`write:${host.name}`, run(sh`${ctl} put quorate/upgrade ${to} && ${ctl} del quorate/upgrade`), {
        title: "write a key and delete it, so that etcd 3.5 does not replay earlier membership changes",
        on: node(host),
        effect: nothing,
        idempotent: true,
      }),
    ];
  });
