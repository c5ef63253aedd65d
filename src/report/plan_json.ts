/**
 * `plan -o json`: the shape is a contract, so it is spelled out here field by field and never is what the engine
 * happens to hold.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import type { PlannedStep } from "../model/plan.ts";
import { type AssessmentJson, assessmentJson } from "./assessment_json.ts";
import type { ShownPlan } from "./impact.ts";
import type { Quorum } from "../model/quorum.ts";
import { plain, type Refusal, withPreconditions } from "../model/refusal.ts";
import type { SettingChange } from "../model/settings.ts";
import type { Stranding } from "../model/clients.ts";

export interface PlanDocument {
  readonly schemaVersion: 1;
  readonly services: readonly {
    readonly name: string;
    readonly case: string;
    readonly quorum: Quorum;
    /** Left out for `recover` and `restore`. */
    readonly assessment?: AssessmentJson;
    readonly changes: readonly {
      readonly case: string;
      /** The node that it is about, where it is about one; the new one of a replacement. */
      readonly node?: string;
      /** The member that goes or is repaired, by id. */
      readonly member?: string;
      /** Only of the first change: it is what runs now. Later ones follow from what is expected. */
      readonly exact: boolean;
      readonly steps: readonly {
        readonly id: string;
        readonly title: string;
        readonly on: string;
        readonly effect: string;
        readonly command?: string;
        /** Other active units that the step stops or restarts. */
        readonly stops?: readonly string[];
        /** Only on a step that restarts a running member. */
        readonly restarts?: true;
        /** Only on a step that is done already. */
        readonly skip?: true;
      }[];
      /** The settings that it writes for an existing member, with their old and new values. */
      readonly settings?: readonly SettingChange[];
      /** What to change in another tool that owns files of the members. */
      readonly otherOwner?: readonly string[];
      /** The clients that it leaves with one member or none, and the list that they need. */
      readonly clients?: Stranding;
      readonly quorumAfter: Quorum;
    }[];
    readonly refusals: readonly Refusal[];
    /** The hosts that `policy.reboot` will reboot, and its window as the config has it. */
    readonly reboots?: { readonly nodes: readonly string[]; readonly window: string };
    /** More changes may follow, which can be planned only after these. */
    readonly partial?: true;
    /** The certificate files that are written before the changes, if any. */
    readonly certificates?: readonly string[];
    /** The steps that write them. */
    readonly certificateSteps?: PlanDocument["services"][number]["changes"][number]["steps"];
  }[];
}

/** Several services' plans as one document. */
export const planDocument = (plans: readonly ShownPlan[]): PlanDocument => ({
  schemaVersion: 1,
  services: plans.map((p) => ({
    name: p.name,
    case: p.case,
    quorum: quorum(p.seen.quorum),
    ...(p.assessment && { assessment: assessmentJson(p.assessment) }),
    ...(p.reboots && { reboots: p.reboots }),
    ...(p.isPartial && { partial: true }),
    ...(p.certificates && { certificates: p.certificates }),
    ...(p.certificateSteps && { certificateSteps: steps(p.certificateSteps) }),
    changes: p.changes.map((c) => ({
      case: c.change.case,
      ...about(c.change),
      exact: c.exact,
      steps: steps(c.steps),
      ...(c.settings && { settings: c.settings }),
      ...(c.otherOwner && { otherOwner: c.otherOwner }),
      ...(c.clients && { clients: c.clients }),
      quorumAfter: quorum(c.quorumAfter),
    })),
    refusals: p.refusals.map(plain).map(withPreconditions),
  })),
});

const quorum = ({ voters, healthy, needed, margin }: Quorum): Quorum => ({ voters, healthy, needed, margin });

const about = (change: Change): { readonly node?: string; readonly member?: string } => ({
  ...("node" in change && change.node !== undefined ? { node: change.node.name } : {}),
  ...("member" in change ? { member: change.member.id } : {}),
});

const steps = (planned: readonly PlannedStep[]) =>
  planned.map(({ id, title, on, effect, command, stops, restarts, skip }) => ({
    id,
    title,
    on,
    effect,
    ...(command === undefined ? {} : { command }),
    ...(stops === undefined ? {} : { stops }),
    ...(restarts && { restarts }),
    ...(skip ? { skip } as const : {}),
  }));
