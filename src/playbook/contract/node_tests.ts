/**
 * The one list of a plugin's tests on a node. Each entry says when it applies. No test may change a member or its data.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Emergency } from "../../model/problems/readiness.ts";
import type { Settings } from "../../model/settings/settings.ts";
import type { Command } from "../dsl/command.ts";
import type { Asks } from "./asks.ts";

/** The values of `when`. For each: the arguments that a test gets besides the node and the observation, and what it returns. */
interface Occasions {
  /** While the node has a healthy voter: what backups, repairs and recoveries will need there. */
  readonly member: { readonly given: []; readonly returns: readonly Need[] };
  /**
   * On a spare, and before the first write to a node that joins. An `add` or a `replace` tests the needs for `replace`. A `rebuild` or
   * a `repairWiped` tests those for `repair`.
   */
  readonly join: { readonly given: []; readonly returns: readonly Need[] };
  /**
   * Before a planned stop (S12): whether the member could start again with these settings. The command may use `$node`, `$unit`, `$dir`
   * and `$pid`, and refuses with `quorate_stays WHY FIX`.
   */
  readonly restart: { readonly given: [settings: Settings]; readonly returns: Command };
  /**
   * Before a planned stop: whether other work of the process allows it. The command refuses with `quorate_refuse WHY FIX`, or is
   * `judged`. If it fails with a line that has `waiting: `, it is repeated for up to `policy.joinTimeout`. No policy turns it off.
   */
  readonly stop: { readonly given: []; readonly returns: Command };
  /** Before an unattended rebuild (S15). `error` has suggested the damage. Without this test, only an operator rebuilds a member. */
  readonly rebuild: { readonly given: [error: string]; readonly returns: DamageTests };
  /** For `quorate audit`, from the facts of a healthy voter. */
  readonly audit: { readonly given: [facts: NodeFacts]; readonly returns: Outlook };
}

type Occasion = keyof Occasions;

/** Builds a test for one node. Returns undefined if the test does not apply there. */
export type TestOn<When extends Occasion> = (
  node: HostNode,
  seen: Observation,
  ...given: Occasions[When]["given"]
) => Occasions[When]["returns"] | undefined;

interface TestAt<When extends Occasion> {
  readonly when: When;
  readonly on: TestOn<When>;
}

/** An entry of `nodeTests`. A test of `settings` needs `writes`. `name` appears in the error if the entry throws. */
export type NodeTest =
  & { readonly name?: string }
  & ({ [When in Occasion]: TestAt<When> }[Occasion] | ({ readonly when: "settings" } & SettingsTest));

/** The part of a service that has its tests. */
interface TestedService {
  readonly nodeTests?: readonly NodeTest[];
  placeOn?(node: HostNode): Pick<TestedService, "nodeTests">;
}

/** The tests that apply to this node on this occasion, in the order of the list. */
export function testsFor<When extends Occasion>(
  service: TestedService,
  when: When,
  node: HostNode,
  seen: Observation,
  ...given: Occasions[When]["given"]
): readonly Occasions[When]["returns"][] {
  const all: readonly { readonly when: string }[] = service.placeOn?.(node).nodeTests ?? service.nodeTests ??
    [];
  return all.filter((test): test is TestAt<When> => test.when === when)
    .map((test) => test.on(node, seen, ...given))
    .filter((built) => built !== undefined);
}

/** The tests of the config's free-form settings. */
export const settingsTestsOf = ({ nodeTests = [] }: TestedService): readonly SettingsTest[] =>
  nodeTests.filter((test) => test.when === "settings");

/** The id of the step for one of several tests of an occasion: `may-stop`, `may-stop-2` and so on. */
export const numberedId = (id: string, index: number): string => index === 0 ? id : `${id}-${index + 1}`;

/** Combines what all tests for `audit` say. Start faults add up; otherwise the later test wins. */
export function outlookOn(
  service: TestedService,
  node: HostNode,
  seen: Observation,
  facts: NodeFacts,
): Outlook {
  const all = testsFor(service, "audit", node, seen, facts);
  return Object.assign({}, ...all, { startFaults: all.flatMap(({ startFaults = [] }) => startFaults) });
}

/** Something that an emergency needs on a node: a tool, a path, or a permission. */
export interface Need {
  /** Lower-case letters and hyphens. */
  readonly id: string;
  readonly neededFor: readonly Emergency[];
  /** The members of a new cluster also need this, although it is a test for a `join`. `seen` has no members then. */
  readonly atBootstrap?: true;
  /**
   * The test needs a healthy member, to compare with it or to read its data. So `recover` and `restore` do not repeat it
   * before they start.
   */
  readonly ofRunningMember?: true;
  /** An ordinary, healthy cluster may fail this test. `init` and `audit` report that, but `status` does not warn. */
  readonly byDesign?: true;
  /**
   * Runs on the node like the command of a step, with `$service`, `$node`, `$unit` and `$dir` set. It must change nothing, and
   * should end within a second. It reports an obstacle with `quorate_refuse WHAT FIX`.
   */
  readonly test: Command;
}

/** Each is one call of a shell function, which may use `$service`, `$node`, `$unit` and `$dir`. Neither may change the member's data. */
interface DamageTests {
  /**
   * Tests a copy of the data outside the limits of the unit. It returns 0 if the data is intact, 3 if it is damaged, and another code
   * if the test could not run. The last line on standard error says why.
   */
  readonly data: Command;
  /** Starts the member's unit on empty data, isolated from the cluster. If it fails or calls `quorate_warn`, the data stays. */
  readonly emptyStart: Command;
}

/** Asks the installed service about settings of the config, before they are written. */
export interface SettingsTest {
  /** The key of the config that has these settings, such as `options.env`. */
  readonly option: string;
  readonly keys: readonly string[];
  /** Lines of `ask` that change nothing. */
  ask(node: HostNode, settings: Settings): string;
  read(asks: Asks, settings: Settings): SettingsAnswer;
}

export type SettingsAnswer =
  | {
    /** The keys that the service does not read. */
    readonly ignored: readonly string[];
    /** The keys that the service does read, to suggest one in place of a misspelt key. */
    readonly known: readonly string[];
    /** The service's own error message about a value. */
    readonly rejected?: string | undefined;
  }
  /** Why the service could not be asked. */
  | { readonly untested: string };

/** How a member would behave after failures, according to its settings. */
export interface Outlook {
  /**
   * What the member does on an empty disk without the start guard. If omitted, it exits if the service has no `dataFiles`, and
   * is unknown otherwise.
   */
  readonly emptyStart?: EmptyStart;
  /** The reasons why the member's next start would fail or do harm, each with its fix. */
  readonly startFaults?: readonly string[];
  /** The setting that makes the member acknowledge writes before they are on the disk. */
  readonly unflushed?: string | undefined;
  /** Whether the member uses TLS, even with certificates that `certificates` does not describe. */
  readonly usesTls?: boolean;
  /** What a check would find once the database has reached its quota. */
  readonly whenFull?: Pick<NodeFacts, "details" | "notices"> | undefined;
}

/** What a member does at a start on an empty disk. `asksFirst`: it exits if another member answers, and else forms the cluster again. */
export interface EmptyStart {
  readonly does: "exits" | "asksFirst" | "foundsCluster" | "votes" | "unknown";
  readonly why: string;
}
