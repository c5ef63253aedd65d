/**
 * Checks Quorate's statements, advice and actions in small model clusters of which it sees only a part. It
 * uses the simulator's view faults and checks (`test/sim/blind`), but enumerates the faults instead of
 * drawing them at random.
 */
import { classify } from "../../src/classify/classify.ts";
import type { Surveyed } from "../../src/playbook/contract/plugin.ts";
import { judgeRecovery } from "../../src/rules/recovery/s19_recover_newest_disk.ts";
import { judgeRestore } from "../../src/rules/recovery/s19_restore.ts";
import { blindedSurvey, type Blindness, blindnessText, failures, sources } from "../sim/blind/blindness.ts";
import {
  declarableAsGone,
  type Falsehood,
  falsehoodsIn,
  invariants,
  isHealthy,
  missingProof,
  type TrueVoter,
  type Truth,
} from "../sim/blind/judge.ts";
import { statementsOf } from "../sim/blind/statements.ts";
import { input } from "../unit/core_samples.ts";
import { type Checked, possibleWorlds, told } from "./check.ts";
import { follow } from "./follow.ts";
import type { Habits } from "./habits.ts";
import { type Case, choices, type Kind } from "./kinds.ts";
import type { Range } from "./ranges.ts";
import type { SmallWorld } from "./small_world.ts";
import { nothing, type Spot } from "./spot.ts";

type State = readonly [name: string, spot: Partial<Spot>];

const HEALTHY: State = ["runs", { process: true }];
const NOT_ADOPTED: State = ["runs without a latch", { process: true, latch: undefined }];
const BROKEN: readonly State[] = [
  ["is cut off, and lacks writes", { process: true, serves: false, behind: true }],
  ["has crashed", {}],
  ["has crashed, and lacks writes", { behind: true }],
  ["was wiped", { data: undefined }],
  ["has no power", { reached: false }],
];

const kindOf = ([name, spot]: State, blindness: Blindness): Kind => ({
  name: `${name} (${blindnessText(blindness)})`,
  spot: (id) => ({ ...nothing, data: id, latch: id, ...spot, blindness }),
  member: { voter: true, named: true, inSync: true },
});

/**
 * No view fault, and each single view fault. Only the login has several kinds of failure, because for the
 * other sources all failures give the same facts.
 */
const singleFaults: readonly Blindness[] = [
  {},
  ...failures.map((login) => ({ login })),
  ...sources.filter((source) => source !== "login").map((source) => ({ [source]: "late" })),
  ...["queries", "status", "data"].map((source) => ({ [source]: "refused" })),
];

function* withSingleFaults(states: readonly State[], sizes: readonly number[]): Generator<Case> {
  const kinds = states.flatMap((state) =>
    (state[1].reached === false ? [{}] : singleFaults).map((fault) => kindOf(state, fault))
  );
  for (const size of sizes) {
    for (const recorded of choices(kinds, size)) {
      // Only a minority can be behind, because a majority has stored each acknowledged write.
      const behind = recorded.filter(({ spot }) => spot("").behind).length;
      if (2 * behind < size) yield { recorded, kept: size, coming: [] };
    }
  }
}

function* withEverySubset(): Generator<Case> {
  const subsets = sources.filter((source) => source !== "login")
    .reduce<readonly (readonly string[])[]>(
      (all, source) => all.flatMap((some) => [some, [...some, source]]),
      [[]],
    );
  const faults = subsets.flatMap((subset) =>
    ["refused", "late"].map((failure) => Object.fromEntries(subset.map((source) => [source, failure])))
  );
  for (const fault of faults) {
    for (const state of [HEALTHY, NOT_ADOPTED]) {
      for (const count of [1, 2, 3]) {
        yield {
          recorded: [0, 1, 2].map((at) => kindOf(state, at < count ? fault : {})),
          kept: 3,
          coming: [],
        };
      }
    }
  }
}

export const blindRanges: readonly Range[] = [
  {
    name: "3 healthy members, any subset of facts failing on 1 to 3 of them",
    cases: withEverySubset,
    sample: 101,
  },
  {
    name: "1 to 3 healthy members with or without latches, one fact failing on each",
    cases: () => withSingleFaults([HEALTHY, NOT_ADOPTED], [1, 2, 3]),
    sample: 79,
  },
  {
    name: "1 to 3 members in any state, one fact failing on each",
    cases: () => withSingleFaults([HEALTHY, ...BROKEN], [1, 2, 3]),
    sample: 401,
  },
];

/** `ends` counts the reported states of the quorum. */
export function checkBlinded(all: Iterable<Case>, every: number, from: number, habits: Habits): Checked {
  const ends = new Map<string, number>();
  let cases = 0;
  for (const [one, world] of possibleWorlds(all, every, from, habits)) {
    cases++;
    const truth = truthOf(world);
    const seen = world.look();
    const surveyed = surveyOf(world, truth);
    const asked = input(world.target, seen, { judge: world.judge });
    const said = statementsOf(asked, classify(asked), surveyed);
    ends.set(`${said.quorum}`, (ends.get(`${said.quorum}`) ?? 0) + 1);
    const unreached = truth.filter(({ state }) => state === "off").map(({ node }) => node);
    const recoveries = [unreached, declarableAsGone(truth)].flatMap((gone) => [
      judgeRestore(world.target, seen, surveyed, { gone }),
      judgeRecovery(world.target, seen, surveyed, { gone }),
      ...truth.map(({ node }) => judgeRecovery(world.target, seen, surveyed, { gone, from: node })),
    ]);
    const [wrong] = [
      ...falsehoodsIn(said, truth),
      ...recoveries.flatMap((end) =>
        "kind" in end ? missingProof(truth) ?? [] : falsehoodsIn({ refusals: end }, truth)
      ),
      ...harmOfApply(world, truth),
    ];
    if (wrong !== undefined) {
      return { cases, ends, wrong: told(one, [wrong.story, `then: ${wrong.invariant}`]) };
    }
  }
  return { cases, ends, wrong: undefined };
}

function harmOfApply(world: SmallWorld, truth: Truth): readonly Falsehood[] {
  const { wrong, story } = follow(world);
  const invariant = wrong ?? (isHealthy(truth) && world.hasStoppedMember ? invariants.stop : undefined);
  return invariant === undefined ? [] : [{ invariant, story: story.join("\n") }];
}

function stateOf(world: SmallWorld, node: string): TrueVoter["state"] {
  const { reached, process } = world.spot(node);
  if (!process) return reached ? "stopped" : "off";
  return world.follows(node) ? "serving" : "leaderless";
}

const truthOf = (world: SmallWorld): Truth =>
  world.voters.map(({ node }) => {
    const { data, behind = false, blindness = {} } = world.spot(node);
    return {
      node,
      state: stateOf(world, node),
      position: data === undefined ? undefined : 100 - Number(behind),
      hasAllWrites: data !== undefined && !behind,
      blindness,
    };
  });

function surveyOf(world: SmallWorld, truth: Truth): Readonly<Record<string, Surveyed>> {
  const connected = truth.filter(({ node }) => world.spot(node).serves);
  const answering = connected.filter(({ node, blindness }) => blindness.login && world.spot(node).process)
    .map(({ node }) => node);
  return Object.fromEntries(
    truth.filter(({ state, blindness }) => state !== "off" && !blindness.login).map((voter) => {
      const log = voter.position === undefined ? "none" : { term: 3n, index: BigInt(voter.position) };
      const heard = connected.includes(voter) ? answering : [];
      return [voter.node, blindedSurvey({ log, answering: heard }, voter.blindness)];
    }),
  );
}
