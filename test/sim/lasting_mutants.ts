/**
 * Planted bugs in the handling of lasting faults (diverged data, damaged data and blocked paths), and advice
 * that leads nowhere.
 */
import type { Edit, Mutant } from "./mutants.ts";

const edit = (file: string, find: string, plant: string): Edit => ({ file, find, plant });
const COMPARED = "caseTraits(change.case).renewsData";

/** One bug for each lasting fault. They are planted for every service. */
const everywhere: readonly Mutant[] = [
  {
    name: "the members change without a comparison of their data",
    invariant: "no acknowledged write leaves the majority",
    edits: [edit("src/rules/data/s27_diverged.ts", COMPARED, "false")],
  },
  {
    name: "a member is rebuilt for an error in its log, without a test of its data",
    invariant: "intact data is never set aside unattended",
    edits: [edit("src/plan/damage_tests.ts", "sh`quorate_prove_damage ${words} ${data}`", "sh`true`")],
  },
  {
    name: "only the paths from a new node are tested, not those to it",
    invariant: "no node gets a vote over a blocked path",
    edits: [edit(
      "src/engine/probes/network_paths.ts",
      "ends.filter((from) => from !== to)",
      "ends.filter((from) => from !== to && to.member !== undefined)",
    )],
  },
];

const etcdOnly: readonly Mutant[] = [
  {
    name: "damaged data is set aside without a start on empty data",
    invariant: "data stays while its unit cannot start without it",
    edits: [
      edit(
        "src/plan/damage_tests.ts",
        "sh`quorate_prove_empty_start ${words} ${emptyStart}`",
        "sh`true`",
      ),
    ],
  },
  {
    name: "a wiped member is repaired without a comparison of the others' data",
    invariant: "no acknowledged write leaves the majority",
    tests: ["test/sim/diverged_data_test.ts"],
    edits: [edit("src/rules/data/s27_diverged.ts", COMPARED, `change.case !== "repairWiped" && ${COMPARED}`)],
  },
  {
    name: "the snapshot before its removal is taken on the diverged member",
    invariant: "no snapshot comes from a member of the minority",
    edits: [edit(
      "src/playbook/standard/fence_latch_steps.ts",
      "return candidates.find((member) => !member.leader) ??",
      "return (leaving?.diverged ? leaving : undefined) ?? candidates.find((member) => !member.leader) ??",
    )],
  },
  {
    name: "recover sends the operator back to apply, although the members do not start",
    invariant: "advice improves the situation",
    edits: [
      edit("src/rules/recovery/s19_recover_not_needed.ts", "canStart(untried)", "canStart(able)"),
    ],
  },
  {
    name: "the advice for a lost quorum names no command",
    invariant: "an intact newest disk leads back to a cluster",
    edits: [edit(
      "src/classify/advice/way_out.ts",
      "if (start === undefined) return attempts;",
      "return start === undefined ? [] : [start];",
    )],
  },
];

const services = [["ZooKeeper", "zookeeper"], ["static ZooKeeper", "static"], ["Ceph", "ceph-mon"]] as const;

export const lastingMutants: readonly Mutant[] = [
  ...[...everywhere, ...etcdOnly].map((m) => ({ ...m, name: `etcd: ${m.name}` })),
  ...services.flatMap(([title, service]) =>
    everywhere.map((m) => ({ ...m, name: `${title}: ${m.name}`, service }))
  ),
];
