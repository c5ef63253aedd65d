/**
 * Decides when a member may return to its former version of etcd, and builds that undo.
 *
 * @module
 */
import {
  type Command,
  compareVersions,
  effect,
  healthy,
  type HostNode,
  minorOf,
  not,
  type Observation,
  parseVersion,
  programId,
  sh,
  type Step,
  type Version,
  versionsIn,
  versionText,
} from "quorate";
import { endpoints, etcdctl } from "../etcdctl.ts";
import type { Context } from "../context.ts";
import { reinstallArguments } from "./install.ts";
import { detailsOf } from "../details.ts";
import { ETCD_3_5 } from "../versions/minors.ts";

/**
 * The rollback for a start in a later run. A version that has worked is rolled back only while other members
 * run the former version. After that, the upgrade is over, and the member has failed for another reason.
 */
export function rollbackInLaterRun(node: HostNode, context: Context, putBack?: Command): Pick<Step, "undo"> {
  const { installed } = context.seen.nodes[node.name] ?? {};
  const { former: from, age } = detailsOf(context.seen.nodes[node.name]);
  if (from === undefined || installed === undefined) return {};
  const isUnderWay = versionsBeside(node, context.seen).some((v) =>
    runsFormerVersion(versionText(v), from, installed)
  );
  // The check reports the age of the process only until the new version is recorded as working.
  const hasNeverWorked = age !== undefined;
  return hasNeverWorked || isUnderWay ? rollback(node, context, from, installed, putBack) : {};
}

/** Whether a member with `version` has not yet made the change from `from` to `to`. */
export function runsFormerVersion(version: string, from: string, to: string): boolean {
  const [runs, former, next] = [version, from, to].map(parseVersion);
  if (runs === undefined || former === undefined || next === undefined) return version === from;
  return minorOf(former) === minorOf(next) ? version === from : minorOf(runs) === minorOf(former);
}

/** The rollback for a restart that starts a newly installed version. The member runs `version` until then. */
export const rollBackFrom = (
  node: HostNode,
  context: Context,
  version: string | undefined,
): Pick<Step, "undo"> => {
  const facts = context.seen.nodes[node.name];
  return detailsOf(facts).former === version ? rollback(node, context, version, facts?.installed) : {};
};

/**
 * Rolls back if the member does not become healthy after its upgrade.
 *
 * Another patch, or a later minor version, can always start. An earlier minor version can start only until the
 * cluster version has risen, which cannot happen while another member runs it. For the last member, the rollback
 * first asks the cluster for its version.
 */
export function rollback(
  node: HostNode,
  context: Context,
  from: string | undefined,
  to: string | undefined,
  putBack: Command = sh`etcd_put_back`,
): Pick<Step, "undo"> {
  const former = parseVersion(from);
  const next = parseVersion(to);
  if (former === undefined || next === undefined || compareVersions(former, next) === 0) return {};
  const { options } = context;
  const others = versionsBeside(node, context.seen);
  const formerCanStart = minorOf(next) <= minorOf(former) ||
    others.some((v) => minorOf(v) === minorOf(former));
  const versionCheck = formerCanStart ? sh`` : clusterVersionIs(former, context);
  if (versionCheck === undefined) return {};
  const failedProgram = programId(options, versionText(next));
  const reinstall = reinstallArguments(context, versionText(former));
  return {
    undo: {
      command: sh`${versionCheck}${putBack} ${options.unit} ${options.binary} ${failedProgram} ${reinstall}`,
      if: not(healthy(node)),
      effect: effect("restarts", node),
    },
  };
}

/** Succeeds while the cluster version is still that of `former`. Undefined if the cluster cannot be asked. */
function clusterVersionIs(former: Version, context: Context): Command | undefined {
  if (context.seen.state !== "held" || minorOf(former) < ETCD_3_5) return undefined;
  // etcd accepts only the minor version right before the cluster version as the target. Validating it changes nothing.
  const minorBefore = `3.${former[1] - 1}`;
  return sh`${etcdctl(context.options, endpoints(context))} downgrade validate ${minorBefore} && `;
}

/** The versions that the other members run. If the quorum is lost: the versions that they would start with. */
const versionsBeside = (node: HostNode, { state, members, nodes }: Observation): readonly Version[] =>
  versionsIn(
    state === "held"
      ? members.filter((m) => m.node !== node.name).map((m) => m.version)
      : Object.values(nodes).filter((f) => f.node !== node.name && f.data.state === "present")
        .map((f) => f.view?.version ?? f.installed),
  );
