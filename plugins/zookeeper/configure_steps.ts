/**
 * The steps that prepare a node for the first start of its server: the unit, the data directory and zoo.cfg.
 *
 * @module
 */
import {
  type Arg,
  type Command,
  configures,
  configureStep,
  derived,
  discardPackageData,
  given,
  type HostNode,
  type Late,
  memberId,
  memberOn,
  node,
  run,
  running,
  type Settings,
  sh,
  stageNode,
  step,
  voters,
} from "quorate";
import { authWord, type Context, layout, listFor } from "./context.ts";
import { allowsConf, withConf, WORDS } from "./manual_advice.ts";
import { boundSettings, isStatic, type ZooKeeperOptions } from "./options.ts";
import { digestOf, placeSettings, settingWords, unitFile } from "./settings/first_start.ts";
import { ownSettings } from "./settings/drift.ts";
import { defaultsToJoin, type JoinContext, optionsToJoin } from "./settings/joiner.ts";
import { returnsWithItsFile } from "./settings/like_peers.ts";
import { toWrite, withoutVote } from "./settings/own_file.ts";
import { usesTls } from "./settings/quorum_tls.ts";
import { weighedAs } from "./settings/weights.ts";
import { wildcardIn } from "./settings/wildcard_address.ts";
import { joinsWithLeadersList, mayReuseId } from "./static/reused_ids.ts";

/** Sets the algorithm by which the servers compare digests, if that is not SHA-1. */
function digestWord(options: ZooKeeperOptions): Command {
  const algorithm = digestOf(options);
  return algorithm === undefined ? sh`` : sh`zk_algorithm=${algorithm} && `;
}

/** Writes the digest of the super user, which the unit reads. */
export const superWord = ({ service, options }: Context): Command =>
  sh`${digestWord(options)}zk_super ${service}${authWord(options)}`;

/**
 * Precedes the command that enables the unit of a member. If the host boots before the node is configured, the zoo.cfg of a
 * package or of an earlier use must not start a server that accepts writes on its own.
 */
const neverAlone = ({ seen, options }: Context): Command =>
  sh`zk_never_alone ${options.config} ${Math.min(voters(seen).length, 2)}`;

/** Writes a missing unit. The unit of a member must be ready to start after this step: the next run may only start it. */
export const writeUnit = (host: HostNode, context: Context) =>
  given(context.seen.nodes[host.name]?.unit.load === "not-found", () => {
    const options = context.options;
    // TLS needs Netty in the class path.
    const netty = options.clientTls || usesTls(options.settings)
      ? sh`zk_has_netty ${options.classPath} options.classPath && `
      : sh``;
    const canRun = sh`zk_can_run ${options.java} ${options.classPath}`;
    const write = sh`${netty}zk_unit ${options.unit} ${options.user} ${
      unitFile(optionsToJoin(host, context), context.service)
    }`;
    const command = memberOn(context.seen, host.name) === undefined
      ? sh`${canRun} && ${write}`
      : sh`${canRun} && ${superWord({ ...context, options: optionsToJoin(host, context) })} && ${
        neverAlone(context)
      } && zk_wanted ${options.unit} && ${write} && quorate_enable ${options.unit}`;
    return [
      step(`unit:${host.name}`, run(command), {
        title: `write ${options.unit} on ${host.name}`,
        on: node(host),
        effect: configures(host, "unchanged"),
        idempotent: true,
      }),
    ];
  });

/** S12: prepares the node, so that any fault of the host shows before the ensemble is involved. */
export const stage = (
  node: HostNode,
  context: Context,
  justFenced = false,
) => [
  ...discardPackageData(node, context.seen, layout(context)),
  ...writeUnit(node, context),
  stageStep(node, context, justFenced),
];

export function stageStep(node: HostNode, context: Context, justFenced = false) {
  const { service, seen, options } = context;
  const isFenced = justFenced || seen.nodes[node.name]?.fenced === "yes";
  // A member that is neither fenced nor enabled would look as if an operator had stopped it. An installer may have written `myid`
  // already, so the server must lose its vote before anything can start it.
  const enable = isFenced && memberOn(seen, node.name) !== undefined
    ? sh`${withoutVote(node, context)}${neverAlone(context)} && quorate_enable ${options.unit} && `
    : sh``;
  const login = options.clientSasl === undefined ? sh`` : sh`zk_can_login && `;
  const words =
    sh`${service} ${options.unit} ${options.dataDir} ${options.config} ${options.java} ${options.classPath} ${options.membership}`;
  return stageNode(
    node,
    layout(context),
    sh`${login}${enable}${digestWord(optionsToJoin(node, context))}zk_stage ${words}${authWord(options)}`,
  );
}

/**
 * A server gets a wildcard in its own line if the other servers have one in theirs. A dynamic ensemble has no
 * wildcards left by the time a server joins.
 */
function wildcardWords(node: HostNode, { seen, options }: Context): Command {
  const wildcard = wildcardIn(seen);
  if (wildcard === undefined) return sh``;
  if (isStatic(options)) return sh`zk_wildcard=${wildcard} && `;
  return memberOn(seen, node.name)?.role === "voter"
    ? sh`zk_wildcard=${wildcard} && zk_versioned=${derived("version")} && `
    : sh``;
}

/**
 * The keys that a first start gets in any case, and those that it gets if zoo.cfg lacks them. A server that returns with its own file
 * gets only the keys that the ensemble's safety needs, and those that `configureMembers` keeps anyway.
 */
export function keysToJoin(
  node: HostNode,
  context: JoinContext,
): { readonly own: Settings; readonly defaults: Settings } {
  const { seen, options } = context;
  const hasFile = returnsWithItsFile(node, seen);
  const present = seen.nodes[node.name]?.settings ?? {};
  const joinOptions = optionsToJoin(node, context);
  const required = {
    ...placeSettings(joinOptions),
    ...ownSettings(joinOptions),
    ...boundSettings(node, joinOptions),
  };
  // A new server gets `conf` now, which spares it a restart before the next change of the members.
  const words = present[WORDS];
  const lacksConf = isStatic(options) && options.configureMembers && !hasFile && words !== undefined &&
    !allowsConf(words);
  const conf = lacksConf ? { [WORDS]: withConf([options.settings[WORDS] ?? words]) } : {};
  return {
    own: { ...toWrite(node, seen, joinOptions, required), ...conf },
    defaults: defaultsToJoin(node, { ...context, options: joinOptions }),
  };
}

/** Writes the settings of a first start, with the server's id, the name of its ensemble and the list of servers. */
export function configureCommand(
  node: HostNode,
  context: Context,
  id: Arg,
  ensemble: Arg,
  servers: Arg,
): Command {
  const options = context.options;
  const keys = keysToJoin(node, context);
  const write = isStatic(options) ? sh`zk_configure_static` : sh`zk_configure`;
  const defaults = sh`${wildcardWords(node, context)}zk_defaults ${options.config} ${
    settingWords(keys.defaults)
  }`;
  const settings = settingWords(keys.own);
  const preventVote = withoutVote(node, context);
  return sh`${preventVote}${defaults} && ${write} ${context.service} ${options.unit} ${options.dataDir} ${options.config} ${id} ${ensemble} ${servers} ${settings}`;
}

/** The static server list for a member that has lost its own list. */
const listToRestore = (node: HostNode, { seen }: Context): Late =>
  mayReuseId(seen) ? derived(`led:${node.name}`) : listFor(node);

/** The command that configures a server from the live record, which names that server already. */
export function configureRecorded(
  node: HostNode,
  context: Context,
  list = listToRestore(node, context),
): Command {
  const [id, ensemble] = [memberId({ node: node.name }), derived("clusterId")];
  if (!isStatic(context.options)) return configureCommand(node, context, id, ensemble, derived("ensemble"));
  const command = configureCommand(node, context, id, ensemble, list);
  const weights = weighedAs(context.seen);
  if (weights === undefined) return command;
  // Replace the weights in zoo.cfg, which may differ from those that the running servers use.
  const words = weights.length === 0 ? sh`` : sh` ${weights}`;
  return sh`zk_weigh ${context.options.config}${words} && ${command}${words}`;
}

/**
 * Configures a joining server. A server follows a leader only if a majority of its own list does. So beside a single server
 * it is an observer until both are restarted (`roll`).
 */
export function configure(node: HostNode, context: Context) {
  const asVoter = isStatic(context.options) && joinsWithLeadersList(node, context)
    ? derived(`led:${node.name}`)
    : listFor(node);
  const list = voters(context.seen).length === 1 ? derived(`joining:${node.name}`) : asVoter;
  const title = `configure ${node.name} with the live list of servers`;
  // The member list does not show whether a server has ever started, so it cannot be the guard of this step.
  return {
    ...configureStep(node, layout(context), configureRecorded(node, context, list), { title }),
    unless: running(node),
  };
}
