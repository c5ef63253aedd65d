/**
 * The steps that upgrade one member to another version of etcd. The cluster version is the oldest minor version of all
 * members. It rises when the last member is upgraded. Until then a member can go back to its former program (upgrade guides,
 * "rollback"), so this is kept beside the new one.
 *
 * @module
 */
import {
  below,
  type Command,
  compareVersions,
  configures,
  eachInLane,
  effect,
  type Facts,
  given,
  healthy,
  type HostNode,
  type Member,
  minorOf,
  node,
  not,
  nothing,
  type Observation,
  parseVersion,
  programId,
  roomFor,
  run,
  sh,
  startOwn,
  starts,
  type Step,
  step,
  up,
  type Version,
  versionsIn,
  versionText,
  waitServed,
} from "quorate";
import { endpoints, etcdctl } from "../etcdctl.ts";
import { type Context, layout } from "../context.ts";
import { startTogether, transfer } from "../shared_steps.ts";
import { again, copyVersion, installVersion } from "./install.ts";
import { versionForJoin } from "./version_to_install.ts";
import { detailsOf } from "../details.ts";

/** Only the leader's restart would stall writes, so it hands over first. */
export const yielded = (member: Member, context: Context) =>
  transfer(member, context).map((one) =>
    Object.freeze({ ...one, title: `${one.title}: writes stall for less than one election` })
  );

/** Restarts a member with the program that is installed by then. The former program is put back if it does not get healthy. */
export function restarted(
  { node: n, from, to, seen }: Facts<"upgrade", unknown>,
  context: Context,
  note = "",
) {
  const facts = seen.nodes[n.name];
  return step(`restart:${n.name}`, run(sh`quorate_restart ${context.options.unit}`), {
    title: `restart etcd on ${n.name} while writes go on: ${from} becomes ${to}${note}`,
    on: node(n),
    effect: effect("restarts", n),
    idempotent: true,
    timeoutMs: 90_000,
    // If the operator's own tools installed the new program, there may be no former one.
    ...goesBack(n, context, facts?.installed === to ? detailsOf(facts).former : from, to),
  });
}

/** Checks that the nodes of all members have room for another version. */
export const room = ({ nodes, seen, options }: Context) =>
  roomFor(
    nodes.filter(({ name }) => seen.members.some((m) => m.node === name)),
    options.binary.slice(0, options.binary.lastIndexOf("/")),
  );

export const cleaned = (context: Context) =>
  eachInLane(
    context.nodes.filter(({ name }) =>
      context.seen.nodes[name]?.reached && context.seen.members.some((m) => m.node === name)
    ),
    (one) => [clean(one, context)],
  );

/** Whether a member runs `to` or a later version. If `to` is another minor version than `from`, any patch of it counts. */
export const isThere = (version: string | undefined, from: string, to: string): boolean => {
  const [runs, former, wanted] = [parseVersion(version), parseVersion(from), parseVersion(to)];
  if (runs === undefined || wanted === undefined) return version === to;
  return former !== undefined && minorOf(former) < minorOf(wanted)
    ? minorOf(runs) >= minorOf(wanted)
    : !below(runs, wanted);
};

/** From now on, an unhealthy member is no reason to put its former program back. */
export const works = (n: HostNode, version: string, { options }: Context) =>
  step(`works:${n.name}`, run(sh`etcd_works ${options.binary}`), {
    title: `record that etcd ${version} works on ${n.name}`,
    on: node(n),
    effect: configures(n, "unchanged"),
    idempotent: true,
  });

export const clean = (n: HostNode, { service, options }: Context) =>
  step(`clean:${n.name}`, run(sh`etcd_clean ${service} ${options.binary}`), {
    title: `delete the previous etcd binary on ${n.name}`,
    on: node(n),
    effect: configures(n, "unchanged"),
    idempotent: true,
  });

/** Installs a version that fits the members on a new node. No etcd runs there, so the former program is deleted at once. */
export const install = (
  node: HostNode,
  context: Context,
  version = versionForJoin(context.options, node, context.seen),
) =>
  given(
    version,
    (
      one,
    ) => [...copyVersion(node, one, context), ...installVersion(node, one, context), clean(node, context)],
  );

/** What the title adds if etcd cannot go back after this restart. */
export function lastOne(from: string, to: string): string {
  const [former, next] = [parseVersion(from), parseVersion(to)];
  return former === undefined || next === undefined || minorOf(former) === minorOf(next)
    ? ""
    : ` (the last member: ${former[0]}.${former[1]} cannot start after this)`;
}

/**
 * Waits until the cluster version has risen, which happens some seconds after the last member was upgraded. If a member of
 * the next minor version starts before that, it waits for the cluster version to rise, and the cluster version cannot rise
 * without it: neither gets any further (seen from 3.4 over 3.5 to 3.6).
 *
 * A cluster can only be downgraded to the minor version before its own. So `etcdctl downgrade validate` with that version
 * succeeds once the cluster version is the expected one. etcdctl has this command since 3.6, which is installed by then.
 */
export const agreement = ({ node: n, from, to }: Facts<"upgrade", unknown>, context: Context) => {
  const next = parseVersion(to);
  const [, minor] = parseVersion(from) ?? [3, (next?.[1] ?? 0) - 1];
  // 3.4 cannot be asked, and 3.5 joins a cluster of any 3.4.
  return given(next !== undefined && minor >= 5 && next[1] > minor && n, (at) => [
    step(
      `agreed:${at.name}`,
      run(sh`${etcdctl(context.options, endpoints(context))} downgrade validate ${`3.${minor - 1}`}`),
      {
        title: `wait until the cluster version is 3.${minor}`,
        on: node(at),
        effect: nothing,
        idempotent: true,
        retry: { forMs: 60_000, everyMs: 500, when: "target version" },
      },
    ),
  ]);
};

/**
 * Starts a member with its own data, and waits until it is healthy. If it stopped during its upgrade and does not start, its
 * former binary is put back.
 */
export function startOrRollBack(node: HostNode, context: Context) {
  const facts = context.seen.nodes[node.name];
  const { age } = detailsOf(facts);
  return [
    Object.freeze({ ...startOwn(node, context.seen, layout(context)), ...stillGoesBack(node, context) }),
    waitServed(node, context.seen, context.joinTimeoutMs, age),
    ...given(age && facts?.installed, (version) => [works(node, version, context)]),
  ];
}

/**
 * For a start in a later run. A program that has worked only gives way while other members run the former version: after that the
 * upgrade is over, and the member failed for another reason.
 */
function stillGoesBack(node: HostNode, context: Context, putBack?: Command): Pick<Step, "undo"> {
  const { installed } = context.seen.nodes[node.name] ?? {};
  const { former: from, age } = detailsOf(context.seen.nodes[node.name]);
  if (from === undefined || installed === undefined) return {};
  const isUnderWay = versionsBeside(node, context.seen).some((v) => isLike(versionText(v), from, installed));
  return age !== undefined || isUnderWay ? goesBack(node, context, from, installed, putBack) : {};
}

/** Whether a member with `version` still runs what others ran before their change from `from` to `to`. */
export function isLike(version: string, from: string, to: string): boolean {
  const [runs, former, next] = [version, from, to].map(parseVersion);
  if (runs === undefined || former === undefined || next === undefined) return version === from;
  return minorOf(former) === minorOf(next) ? version === from : minorOf(runs) === minorOf(former);
}

/** For a restart that takes a program that the member, which runs `version`, has never run. */
export const rollBackFrom = (
  node: HostNode,
  context: Context,
  version: string | undefined,
): Pick<Step, "undo"> => {
  const facts = context.seen.nodes[node.name];
  return detailsOf(facts).former === version ? goesBack(node, context, version, facts?.installed) : {};
};

/**
 * Starts a member while the quorum is lost. If another member failed while this one was upgraded, only the former program may bring
 * the cluster back. No member is healthy then, so the former program is put back if the process is not up. That interrupts
 * nothing: such a member serves no clients. The node itself looks again right
 * before, because an election may have brought the quorum back.
 */
export function startTogetherOrRollBack(node: HostNode, context: Context) {
  const { undo } = stillGoesBack(node, context, sh`etcd_put_back_unless_up`);
  const back = undo && { undo: { ...undo, if: not(up(node)), effect: starts(node, "itself") } };
  return Object.freeze({ ...startTogether(node, context), ...back });
}

/**
 * Puts the former program back if the member does not become healthy after its upgrade. A patch of one minor version can always
 * start, and a later minor version, too. An earlier one can until the cluster version has risen. That is certain while another
 * member runs it, whatever its patch. After the last member was restarted, the cluster is asked: its version only rises once that
 * member has told its own.
 */
function goesBack(
  node: HostNode,
  context: Context,
  from: string | undefined,
  to: string | undefined,
  putBack: Command = sh`etcd_put_back`,
): Pick<Step, "undo"> {
  const [former, next] = [parseVersion(from), parseVersion(to)];
  if (former === undefined || next === undefined || compareVersions(former, next) === 0) return {};
  const { options } = context;
  const others = versionsBeside(node, context.seen);
  const may = minorOf(next) <= minorOf(former) || others.some((v) => minorOf(v) === minorOf(former));
  const asked = may ? sh`` : isStill(former, context);
  if (asked === undefined) return {};
  return {
    undo: {
      command: sh`${asked}${putBack} ${options.unit} ${options.binary} ${
        programId(options, versionText(next))
      } ${again(context, versionText(former))}`,
      if: not(healthy(node)),
      effect: effect("restarts", node),
    },
  };
}

/** Succeeds while the cluster version is still that of `former`; see {@linkcode agreement}. Undefined if it cannot be asked. */
const isStill = (former: Version, context: Context) =>
  context.seen.state !== "held" || minorOf(former) < 305
    ? undefined
    : sh`${etcdctl(context.options, endpoints(context))} downgrade validate ${`3.${former[1] - 1}`} && `;

/** The versions that the other members run. If the quorum is lost: the versions that they would start with. */
const versionsBeside = (node: HostNode, { state, members, nodes }: Observation): readonly Version[] =>
  versionsIn(
    state === "held"
      ? members.filter((m) => m.node !== node.name).map((m) => m.version)
      : Object.values(nodes).filter((f) => f.node !== node.name && f.data.state === "present")
        .map((f) => f.view?.version ?? f.installed),
  );
