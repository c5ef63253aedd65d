/**
 * Steps that several cases of the ZooKeeper playbook share.
 *
 * @module
 */
import {
  all,
  any,
  anyVoter,
  type Arg,
  caughtUp,
  type Command,
  configures,
  derived,
  effect,
  formerClusters,
  given,
  healthy,
  type HostNode,
  latch,
  type Late,
  learner,
  type Member,
  member,
  memberId,
  memberOn,
  node,
  not,
  nothing,
  type Observation,
  recorded,
  removes,
  run,
  running,
  type SceneOf,
  type ServiceLayout,
  sh,
  snapshotSteps,
  stageNode,
  startExisting,
  step,
  toLatch,
  voter,
  voters,
  wait,
  waitSettled,
} from "quorate";
import { unwrittenId } from "./late_values.ts";
import { isUnnamed } from "./adopt/ensemble_name.ts";
import { boundSettings, isStatic, serverSpec, type ZooKeeperOptions } from "./options.ts";
import { wildcardIn } from "./settings/wildcard_address.ts";
import { toJoin, usesTls } from "./settings/quorum_tls.ts";
import { takesOver } from "./static/server_list.ts";
import {
  defaultWords,
  digestOf,
  keepingExpiring,
  ownWords,
  settingWords,
  unitFile,
} from "./settings/first_start.ts";
import { weighedAs } from "./settings/weights.ts";
import { detailsOf } from "./details.ts";

export type Scene = SceneOf<ZooKeeperOptions>;

/** What the common pieces have to know of ZooKeeper. */
export const kept = (s: Scene): ServiceLayout => ({
  service: s.service,
  unit: s.options.unit,
  dataDir: s.options.dataDir,
  process: "java",
  called: "ZooKeeper",
  diskId: "zk_disk_id",
});

const words = ({ service, options: o }: Scene): Command =>
  sh`${service} ${o.clientPort} ${o.java} ${o.classPath}${authWord(o)}`;
const authWord = (o: ZooKeeperOptions): Command => o.auth === undefined ? sh`` : sh` ${o.auth}`;
/** By what algorithm the servers compare digests, where that is not SHA-1. */
const digestWord = (o: ZooKeeperOptions): Command => {
  const algorithm = digestOf(o);
  return algorithm === undefined ? sh`` : sh`zk_algorithm=${algorithm} && `;
};

/** The ensemble as the node that a step runs on reaches it: by its own server, with its own credentials. */
export const through = (s: Scene, command: Command): Command =>
  sh`${isStatic(s.options) ? sh`zk_near` : sh`zk_with`} ${words(s)} && ${command}`;

/** Another reconfiguration came first: the version that was seen is not the newest any more. Then it is seen anew. */
const overtaken = { forMs: 30_000, everyMs: 300, when: "is not valid" };
/** A server that has just begun to follow, or an election under way. */
const notYet = { forMs: 30_000, everyMs: 500 };

/** S18: the data as of now, after a read in a new session at the same server, fetched from there. */
export const snapshot = (s: Scene, leaving?: Member) =>
  snapshotSteps(s, leaving, "snapshot.tgz", (file) => ({
    title: "do a linearizable read, then archive the newest snapshot and the transaction logs that follow it",
    command: through(s, sh`zk_backup ${s.options.dataDir} ${file}`),
  }));

/** A unit that Quorate writes has the class path of the options. */
const nettyWord = (o: ZooKeeperOptions): Command =>
  o.clientTls || usesTls(o.settings) ? sh`zk_has_netty ${o.classPath} options.classPath && ` : sh``;

/** A member's unit is ready to start after this step: once the unit exists, the next run may only start it. */
export const unit = (n: HostNode, s: Scene) =>
  given(s.seen.nodes[n.name]?.unit.load === "not-found" && n, (at) => {
    const o = s.options;
    const write = sh`${nettyWord(o)}zk_unit ${o.unit} ${o.user} ${unitFile(o, s.service)}`;
    const command = memberOn(s.seen, n.name) === undefined
      ? write
      : sh`${superWord(s)} && zk_wanted ${o.unit} && ${write} && quorate_enable ${o.unit}`;
    return [
      step(`unit:${n.name}`, run(command), {
        title: `write ${o.unit} on ${n.name}`,
        on: node(at),
        effect: configures(n, "unchanged"),
        idempotent: true,
      }),
    ];
  });

/** Writes what the unit reads: whom the server takes for the super user. */
export const superWord = ({ service, options: o }: Scene): Command =>
  sh`${digestWord(o)}zk_super ${service}${authWord(o)}`;

/** A member whose fence is lifted, and that does not start at boot, would pass for stopped by a person. */
function stageCommand(n: HostNode, { service, seen, options: o }: Scene, isFenced: boolean): Command {
  const member = memberOn(seen, n.name) !== undefined && isFenced;
  const enabled = member ? sh`quorate_enable ${o.unit} && ` : sh``;
  const login = o.clientSasl === undefined ? sh`` : sh`zk_can_login && `;
  return sh`${login}${enabled}${
    digestWord(o)
  }zk_stage ${service} ${o.unit} ${o.dataDir} ${o.config} ${o.java} ${o.classPath} ${o.membership}${
    authWord(o)
  }`;
}

/** Before zoo.cfg has a running server use TLS. */
export const tlsWord = (settings: Readonly<Record<string, string>>, o: ZooKeeperOptions): Command =>
  usesTls(settings)
    ? sh`zk_can_tls ${o.unit} ${
      STORES.flatMap((key) => o.settings[key] === undefined ? [] : [o.settings[key]])
    } && `
    : sh``;
const STORES = ["ssl.quorum.keyStore.location", "ssl.quorum.trustStore.location"] as const;

/** On its own data; an ensemble that has just begun again brings its list of servers with that. */
export const startCommand = ({ options: o }: Scene): Command =>
  sh`zk_start ${o.unit} ${o.dataDir} ${o.config}`;

/** S12: all that can fail on nodes fails here, before the ensemble hears of them. */
export function stage(nodes: readonly HostNode[], s: Scene, justFenced = false) {
  return [
    ...nodes.flatMap((n) => unit(n, s)),
    ...nodes.map((n) => ready(n, s, justFenced)),
  ];
}
export const ready = (n: HostNode, s: Scene, justFenced = false) =>
  stageNode(n, kept(s), stageCommand(n, s, justFenced || s.seen.nodes[n.name]?.fenced === "yes"));

/** A server gets a wildcard in its own line if the others have one. A dynamic ensemble has none left when a server joins. */
function wildcardWords(n: HostNode, { seen, options }: Scene): Command {
  const wildcard = wildcardIn(seen);
  if (wildcard === undefined) return sh``;
  if (isStatic(options)) return sh`zk_wildcard=${wildcard} && `;
  return memberOn(seen, n.name)?.role === "voter"
    ? sh`zk_wildcard=${wildcard} && zk_versioned=${derived("version")} && `
    : sh``;
}

/** Before the members of a dynamic ensemble change, addresses replace the wildcards in its list (settings/wildcard_address.ts). */
export const replaceWildcards = (s: Scene) =>
  given(!isStatic(s.options) && wildcardIn(s.seen), (wildcard) => [
    step(
      "replace-wildcards",
      run(through(s, sh`zk_replace_list ${derived("version")} ${derived("addressed")}`)),
      {
        title: `replace ${wildcard} in the list of servers with the addresses of the nodes`,
        on: anyVoter(),
        effect: nothing,
        idempotent: true,
        retry: overtaken,
      },
    ),
    waitSettled("wait-replaced", [], s.seen),
  ]);

/** What a node needs for a first start: who it is, of which ensemble, and who else there is. */
export const configuring = (n: HostNode, s: Scene, id: Arg, ensemble: Arg, servers: Arg): Command => {
  const o = keepingExpiring(toJoin(s.options, n.name, s.seen), s.seen);
  return sh`${wildcardWords(n, s)}zk_defaults ${o.config} ${defaultWords(o)} && ${
    isStatic(o) ? sh`zk_configure_static` : sh`zk_configure`
  } ${s.service} ${o.unit} ${o.dataDir} ${o.config} ${id} ${ensemble} ${servers} ${[
    ...ownWords(o),
    ...settingWords(boundSettings(n, o)),
  ]}`;
};

/** The same from the live record, for a server that it names already. */
export const configureRecorded = (n: HostNode, s: Scene, list = listFor(n)): Command => {
  const [id, ensemble] = [memberId({ node: n.name }), derived("clusterId")];
  if (!isStatic(s.options)) return configuring(n, s, id, ensemble, derived("ensemble"));
  const command = configuring(n, s, id, ensemble, list);
  const weights = weighedAs(s.seen);
  if (weights === undefined) return command;
  // zoo.cfg may have others, which no server runs with.
  const words = weights.length === 0 ? sh`` : sh` ${weights}`;
  return sh`zk_weigh ${s.options.config}${words} && ${command}${words}`;
};

/**
 * What a server joins with. It follows a leader only if a majority of its own list does: where one server stands alone, it has to
 * observe until both are restarted (`roll`).
 */
const joiningList = (n: HostNode, { seen }: Scene): Late =>
  voters(seen).length === 1 ? derived(`joining:${n.name}`) : listFor(n);

/** The servers that a node's own one should work with, as words. */
export const listFor = (n: HostNode): Late => derived(`servers:${n.name}`);

/**
 * How the record comes to name an observer, a voter in its place, and nobody: by a reconfiguration, or by what is written
 * into `/quorate`. Both against the version that was seen. `id`: of whom the one that comes takes the id over.
 */
function recording(s: Scene) {
  const [version, o] = [derived("version"), s.options];
  const note = (what: string): Command => through(s, sh`zk_note ${version} ${derived(what)}`);
  return isStatic(o)
    ? {
      register: (n: HostNode, id?: string) =>
        note(`registering:${n.name}${id === undefined ? "" : `:${id}`}`),
      promote: (n: HostNode) => note(`promoting:${n.name}`),
      takeBack: (n: HostNode) => note(`leaving:${n.name}`),
      remove: (m: Member) => note(`removing:${m.id}`),
    }
    : {
      register: (n: HostNode) =>
        through(
          s,
          sh`zk_register ${derived("clusterId")} ${derived("nextId")} ${
            serverSpec(n, "observer", o)
          } ${version}`,
        ),
      promote: (n: HostNode) =>
        through(
          s,
          sh`zk_promote ${memberId({ node: n.name })} ${serverSpec(n, "participant", o)} ${version}`,
        ),
      takeBack: (n: HostNode) =>
        through(s, sh`zk_remove ${derived("clusterId")} ${memberId({ node: n.name })} ${version}`),
      remove: (m: Member) => through(s, sh`zk_remove ${derived("clusterId")} ${m.id} ${version}`),
    };
}

/** Joins a node (S8, S12, S13). Whoever calls this waits until all are healthy. */
export const join = (n: HostNode, s: Scene) => [...observe(n, s), promote(n, s)];

/** Lets a node in: staged, an observer, started, in sync. */
export const observe = (n: HostNode, s: Scene) => [...stage([n], s), ...enter(n, s)];

/**
 * The same for a node that is staged. `id`: the one that it takes over. Others count that from its first start on, so its
 * registration is not taken back: the record names it until it is a voter, or is fenced (`removeStatic`).
 */
export function enter(n: HostNode, s: Scene, id = inherited(n, s)) {
  const o = s.options;
  return [
    ...keepIds(s),
    step(
      `register-learner:${n.name}`,
      run(recording(s).register(n, id)),
      {
        title: `register ${n.name} as an observer`,
        on: anyVoter(),
        effect: effect("registersLearner", n),
        unless: recorded(n),
        retry: overtaken,
        ...(id === undefined
          ? {
            undo: {
              command: recording(s).takeBack(n),
              if: all(recorded(n), learner(n), not(running(n))),
              effect: { does: "nothing" },
            },
          }
          : {}),
      },
    ),
    step(
      `configure:${n.name}`,
      // Who joins an ensemble that exists has nothing to do with a bootstrap any more.
      run(
        sh`quorate_unmark ${s.service} intent started && ${
          configureRecorded(n, s, joiningList(n, s))
        } && quorate_enable ${o.unit}`,
      ),
      {
        title: `configure ${n.name} with the live list of servers`,
        on: node(n),
        effect: configures(n, "existing"),
        unless: running(n),
      },
    ),
    startExisting(n, kept(s)),
    step(`wait-in-sync:${n.name}`, wait(any(caughtUp(n), all(voter(n), healthy(n)))), {
      title: `wait until ${n.name} is in sync`,
      timeoutMs: s.joinTimeoutMs,
    }),
  ];
}

export const promote = (n: HostNode, s: Scene) =>
  step(`promote:${n.name}`, run(recording(s).promote(n)), {
    title: `promote ${n.name} to a voter`,
    on: anyVoter(),
    effect: effect("promotes", n),
    unless: voter(n),
    retry: notYet,
  });

/**
 * An id that a person gave counts as given, too, also after its server is gone from the record. Where no super user is at
 * hand nobody can write it down, and that must not keep members from being latched.
 */
export const keepIds = (s: Scene) =>
  given(!isStatic(s.options) && !lacksSuper(s.seen) && unwrittenId(s.seen), (id) => [
    step("keep-ids", run(through(s, sh`zk_keep_id ${derived("clusterId")} ${id}`)), {
      title: `record server id ${id} as used`,
      on: anyVoter(),
      effect: nothing,
      idempotent: true,
    }),
  ]);

const lacksSuper = (seen: Observation): boolean =>
  Object.values(seen.nodes).some((f) => detailsOf(f).noSuperUser === true);

const inherited = (n: HostNode, { seen, nodes, options: o }: Scene): string | undefined =>
  isStatic(o) ? takesOver(n, seen, nodes, o) : undefined;

/**
 * A leader is removed like any other: the reconfiguration itself names its heir (S11). Through another server, whose
 * session outlives the election.
 */
export const removeMember = (m: Member, s: Scene) =>
  step(`remove:${m.node ?? m.id}`, run(recording(s).remove(m)), {
    title: `remove server ${m.id}${m.node === undefined ? "" : ` (${m.node})`}`,
    on: anyVoter({ not: m.id }),
    effect: removes(m, { elects: true }),
    onlyIf: recorded(member(m.id)),
    verify: not(recorded(member(m.id))),
    retry: overtaken,
  });

/** All voters and the newly joined are latched anew. */
export const latchAll = (s: Scene, also: readonly HostNode[], not?: Member) =>
  toLatch(s.nodes, s.seen, also, not).map((n) => latchOn(n, s));

/** S3: an ensemble that others built gets its name with the first latch; a create does nothing where it has one. */
export const nameIt = (n: HostNode, s: Scene) =>
  given(
    isUnnamed(s.seen) && !isLatched(s.seen) && s.options.ensemble?.split(" "),
    ([name = "", highest = ""]) => [
      step(
        `name-ensemble:${n.name}`,
        run(sh`zk_near ${words(s)} && zk_adopt ${name} ${highest} ${writers(s.options)}`),
        {
          title:
            "write a name for the ensemble into the znode /quorate, unless the ensemble already has a name",
          on: node(n),
          effect: nothing,
          idempotent: true,
        },
      ),
    ],
  );

/** Who may write `/quorate` from then on: a super user, and the user that Quorate is; in a static ensemble without one, anybody. */
const writers = (o: ZooKeeperOptions): string =>
  isNamed(o) ? "world:anyone:r,auth::rwa" : isStatic(o) ? "world:anyone:rw" : "world:anyone:r";
const isNamed = (o: ZooKeeperOptions): boolean =>
  o.clientSasl !== undefined || (isStatic(o) && o.auth !== undefined);

/** The same for a static ensemble that was just formed. Its unit tells whether it lets a super user in, unless a file does. */
export const nameStatic = (token: string, { service, options: o }: Scene): Command =>
  !isNamed(o)
    ? sh`zk_name_static ${token} ${service} ${o.unit}`
    : sh`zk_name_static ${token} ${service} ${o.unit} ${writers(o)}`;

const isLatched = (seen: Observation): boolean =>
  Object.values(seen.nodes).some((f) => typeof f.latch !== "string");

/** Beside the data of an ensemble that others built, its name is written first. */
export const latchOn = (n: HostNode, s: Scene) => {
  const k = kept(s);
  const named = sh`zk_named ${k.dataDir} ${derived("clusterId")} ${memberId({ node: n.name })} && `;
  const written = latch(n, k, [...formerClusters(s.seen.nodes)]);
  return written.action.do === "run"
    ? { ...written, action: run(sh`${named}${written.action.command}`) }
    : written;
};
