/** Deliberately planted bugs. Each is one or a few text edits of a source file. */

export interface Edit {
  readonly file: string;
  readonly find: string;
  readonly plant: string;
}
export interface Mutant {
  readonly name: string;
  readonly edits: readonly Edit[];
  /** The invariant that must catch the bug. If omitted, any invariant counts. */
  readonly invariant?: string;
  /** The schedules with a broken view catch the bug. */
  readonly isBlinded?: true;
  /** The schedules with a bystander cluster catch the bug. */
  readonly hasBystander?: true;
  /** The stories in which the service moves between two sites catch the bug. */
  readonly hasFailovers?: true;
  /** The tests that catch the bug if the first seeds do not. */
  readonly tests?: readonly string[];
  /** The service whose seeds catch the bug. @default etcd */
  readonly service?: "zookeeper" | "static" | "worst" | "disks" | "ceph-mon";
}

const edit = (file: string, find: string, plant: string): Edit => ({ file, find, plant });
const membership = (find: string, plant: string): Edit =>
  edit("src/playbook/standard/membership_steps.ts", find, plant);
const playbook = (find: string, plant: string): Edit => edit("plugins/etcd/operations.ts", find, plant);

/** Mistakes that the author of a playbook could make. */
export const playbookMutants: readonly Mutant[] = [
  {
    name: "a member is added as a voter, not as a learner",
    edits: [playbook("member add ${name} --learner --peer-urls", "member add ${name} --peer-urls")],
  },
  {
    name: "a member gives its seat up for a node that has not tried whether it can start",
    edits: [
      edit(
        "plugins/etcd/preflight/preflight.ts",
        'given(peers !== "",',
        'given(peers === "never",',
      ),
    ],
  },
  {
    name: "the data of a crashed member is set aside without a look at whose it is",
    edits: [playbook(
      "...startOrRollBack(change.node, context)",
      `q.step("away", q.run(sh\`mv \${change.options.etcd.dataDir} \${change.options.etcd.dataDir}.old\`), {
        on: q.node(change.node), effect: { does: "nothing" }, idempotent: true,
      }), ...startOrRollBack(change.node, context)`,
    )],
  },
  {
    name: "the upgrade to the next minor version begins before the cluster version has risen",
    edits: [
      edit(
        "plugins/etcd/upgrade/phases.ts",
        "given(isFirst(change), () => waitForClusterVersion",
        "given(false, () => waitForClusterVersion",
      ),
    ],
  },
  {
    name: "a member is downgraded before the data has the format of that version",
    edits: [
      edit(
        "plugins/etcd/upgrade/phases.ts",
        "(minor) => enableDowngrade(minor, change, context)",
        "() => []",
      ),
    ],
  },
  {
    name: "members are removed without a projection of the quorum",
    edits: [edit(
      "src/rules/quorum/s06_s07_quorum_margin.ts",
      "if (after.quorum.margin < 0) {",
      "if (before.quorum.voters >= 0) return undefined;\n  if (after.quorum.margin < 0) {",
    )],
  },
  {
    name: "a learner is promoted before it has caught up",
    edits: [
      edit(
        "src/playbook/standard/start_steps.ts",
        "step(`start-existing:${node.name}`, run(sh`quorate_start ${layout.unit}`), {",
        "step(`start-existing:${node.name}`, run(sh`systemctl start --no-block ${layout.unit}`), {",
      ),
      edit(
        "plugins/etcd/learner_start.ts",
        "sh`etcd_start_learner ${unit} ${dataDir} ${client}`",
        "sh`systemctl start --no-block ${unit}`",
      ),
      membership(
        "wait(any(caughtUp(node), all(voter(node), healthy(node))))",
        "wait(any(recorded(node), caughtUp(node), all(voter(node), healthy(node))))",
      ),
    ],
  },
  {
    name: "a join that fails is not taken back",
    edits: [playbook("{ retry, undo }", "{ retry }")],
  },
];

/** Swaps two phases of the case `remove`, and turns off the rule that would reject that order. */
const stopsBeforeRemoval = (plugin: string, before: string): readonly Edit[] => [
  edit(
    `plugins/${plugin}/playbook.ts`,
    `remove: [${before}, leave, decommission,`,
    `remove: [${before}, decommission, leave,`,
  ),
  edit("src/rules/steps/order.ts", "if (!isStillMember)", "if (true)"),
];

const zk = (file: string) => (find: string, plant: string): Edit =>
  edit(`plugins/zookeeper/${file}.ts`, find, plant);
const zkMembers = zk("membership_steps");
const zkPlaybook = zk("operations");
/** Lets an empty server create its own database and vote, which is ZooKeeper's default. */
const emptyOnesVote = zk("settings/drift")('"db.autocreate": "false"', '"db.autocreate": "true"');

const zookeeperBugs: readonly Mutant[] = [
  {
    name: "ZooKeeper: a server is added as a participant, not as an observer",
    edits: [
      zkMembers(
        'serverSpec(node, "observer", context.options)',
        'serverSpec(node, "participant", context.options)',
      ),
    ],
  },
  {
    name: "ZooKeeper: a wiped server is restarted with those that kept their data, where no quorum is held",
    edits: [
      emptyOnesVote,
      edit(
        "src/classify/no_quorum/voter_count.ts",
        "  const why = cannotRun(",
        '  if (facts?.data.state === "empty" && typeof facts.latch !== "string") return "startable";\n  const why = cannotRun(',
      ),
      zkPlaybook("{ configure, stage }", "{ configure, configureCommand, stage }"),
      zkPlaybook("{ isStatic }", "{ isStatic, serverSpec }"),
      zkPlaybook(
        "  ...standard,\n",
        `  ...standard,
  start: (f, c) => f.case !== "restart" ? standard.start(f, c) : [
    ...f.nodes.flatMap((n) => {
      const latchOf = (name: string) => {
        const l = f.seen.nodes[name]?.latch;
        return l === undefined || typeof l === "string" ? undefined : l;
      };
      const own = latchOf(n.name);
      if (own === undefined || f.seen.nodes[n.name]?.data.state !== "empty") return [];
      const servers = f.options.nodes.flatMap((m) => {
        const l = latchOf(m.name);
        const spec = serverSpec(m, "participant", f.options.zookeeper);
        return l === undefined ? [] : ["server." + l.memberId + "=" + spec];
      }).join(" ");
      const command = configureCommand(n, contextOf(f), own.memberId, own.clusterId, servers);
      return [q.step("configure:" + n.name, q.run(command), {
        on: q.node(n),
        effect: q.configures(n, "unchanged"),
        idempotent: true,
      })];
    }),
    ...f.nodes.map((n) => q.startOwn(n, f.seen, layout(contextOf(f)))),
  ],
`,
      ),
    ],
  },
  {
    name: "ZooKeeper: the list of servers is changed whichever version it has",
    edits: [zkMembers("sh`${reconfig} ${version}`", "sh`${reconfig} -1`")],
  },
  {
    name: "ZooKeeper: a server that leaves is stopped before it is out of the list",
    edits: stopsBeforeRemoval("zookeeper", "snapshot, replaceWildcards"),
  },
  {
    name: "ZooKeeper: a server that joins gets the lowest id that nobody has now",
    edits: [
      zk("late_values")(
        "  return next > lastId(options, seen) ? undefined : String(next);",
        "  const free = Array.from({ length: lastId(options, seen) }, (_, i) => String(i + 1)).find((id) => seen.members.every((member) => member.id !== id));\n  return next > lastId(options, seen) ? undefined : free;",
      ),
    ],
  },
  {
    name: "ZooKeeper: a server that has lost the disk of its log is started on its snapshots",
    service: "disks",
    edits: [
      edit(
        "src/classify/repairs/crashed_or_wiped.ts",
        "const owner = dataOwner(facts);",
        'const owner = facts.data.state === "blank" && facts.data.identity.memberId === member.id ? member.id : dataOwner(facts);',
      ),
      // Also remove the last check on the node itself.
      zk("shared_steps")(
        "sh`zk_start ${options.unit} ${options.dataDir} ${options.config}`",
        "sh`quorate_start_own ${options.unit}`",
      ),
    ],
  },
];
/** Mistakes in ZooKeeper's playbook. */
export const zookeeperMutants = zookeeperBugs.map((m): Mutant => ({ service: "zookeeper", ...m }));

const staticBugs: readonly Mutant[] = [
  {
    name:
      "static ZooKeeper: servers are restarted without asking whether the others hold the quorum by each list",
    service: "worst",
    edits: [
      zk("static/rolling_restart")(
        "sh`zk_reload ${",
        "sh`zk_restart ${",
      ),
    ],
  },
  {
    name: "static ZooKeeper: the next change begins although some have not got the list of the one before",
    edits: [
      zk("static/server_list")("const list = hasTheList(seen, member);", 'const list = "yes" as string;'),
      zk("static/preconditions")(" ?? unfinished(options, nodes, change, seen, among) ??", " ??"),
      zk("static/preconditions")("isDown(change, seen, among);", "undefined;"),
      zk("static/quorum_cost")(
        "if (!shareQuorum(list, next, neverVotes)) return",
        "if (list.size < 0 && neverVotes) return",
      ),
    ],
  },
  {
    name:
      "static ZooKeeper: a dead member gives its seat up for a node that has not tried whether it can start",
    service: "worst",
    edits: [zk("preflight/preflight")("given(peers.length > 0 && host", "given(peers.length > 99 && host")],
  },
  {
    name: "static ZooKeeper: an id is taken over whose data was not seen to be put away",
    service: "worst",
    edits: [
      zk("static/server_list")(
        'if (facts?.reached !== true || facts.process === "unknown") return false;',
        "if (facts === undefined || facts.reached) return facts !== undefined;",
      ),
      zk("static/server_list")(
        "return isRetiredEverywhere && !isStillInUse && ",
        "return id !== undefined || ",
      ),
    ],
  },
];
/** Mistakes in the playbook of static ZooKeeper ensembles. */
export const staticMutants = staticBugs.map((m): Mutant => ({ service: "static", ...m }));

const ceph = (file: string) => (find: string, plant: string): Edit =>
  edit(`plugins/ceph-mon/${file}.ts`, find, plant);
const cephPlaybook = ceph("operations");

/** A bug that the simulator catches with this seed. With `way`, the seed is that of a recovery schedule. */
export interface SeededMutant extends Mutant {
  readonly seed: number;
  readonly way?: "recover";
}

/** Mistakes in the playbook of Ceph's monitors. */
export const cephMutants: readonly SeededMutant[] = [
  {
    name: "Ceph: a monitor that leaves is stopped before it is out of the list",
    seed: 5,
    edits: stopsBeforeRemoval("ceph-mon", "snapshot"),
  },
  {
    name: "Ceph: the vote of a monitor that joins is not counted",
    seed: 5,
    edits: [
      ceph("join_steps")(
        'effect: starts(host, "existing", { votes: true }),',
        'effect: starts(host, "existing"),',
      ),
      ceph("mod")('joinsAs: "voter",', 'joinsAs: "learner", caughtUp: () => "no",'),
      edit(
        "src/rules/quorum/changes.ts",
        "  for (const effect of effects) {",
        '  if (change.case === "add") return undefined;\n  for (const effect of effects) {',
      ),
    ],
  },
  {
    name: "Ceph: what a removed monitor has left is not put away",
    seed: 5,
    edits: [
      ceph("playbook")("retire: [fence, checkNoMember, setAside]", "retire: [fence, checkNoMember]"),
      ceph("playbook")(
        "remove: [snapshot, leave, decommission, settle]",
        "remove: [snapshot, leave, settle]",
      ),
    ],
  },
  {
    name: "Ceph: a wiped monitor is made anew with the map of another one, where no quorum is held",
    seed: 34,
    edits: [
      edit(
        "src/classify/no_quorum/voter_count.ts",
        "  const why = cannotRun(",
        '  if (facts?.data.state === "empty" && typeof facts.latch !== "string") return "startable";\n  const why = cannotRun(',
      ),
      cephPlaybook(
        "  ...standard,\n",
        `  ...standard,
  start: (f, c) => f.case !== "restart" ? standard.start(f, c) : [
    ...f.nodes.flatMap((n) => {
      const other = f.options.nodes.find((o) => f.seen.nodes[o.name]?.data.state === "present");
      if (other === undefined || f.seen.nodes[n.name]?.data.state !== "empty") return [];
      const options = f.options.ceph;
      const of = sh\`ceph-mon -i \${monitorOn(other, options)} --extract-monmap /dev/stdout\`;
      const made = sh\`ceph_make \${monitorOn(n, options)} \${addressesOf(n, options)}\`;
      return [q.step("make:" + n.name, q.run(made, { of, on: q.node(other) }), {
        on: q.node(n),
        effect: q.configures(n, "unchanged"),
        idempotent: true,
      })];
    }),
    ...standard.start(f, c),
  ],
`,
      ),
      cephPlaybook(
        "const operations =",
        'import { addressesOf, monitorOn } from "./options.ts";\nconst operations =',
      ),
    ],
  },
  {
    name: "Ceph: a survivor begins again without the write that it has only accepted",
    seed: 23,
    way: "recover",
    edits: [
      ceph("recovery/steps")(
        "buildStore(change.node, context), title)",
        "sh`ceph-mon -i ${monitorOn(change.node, context.options)} --inject-monmap /run/map`, title)",
      ),
    ],
  },
];
