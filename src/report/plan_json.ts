/**
 * `plan -o json`. Its shape is a public interface, so each field is listed here instead of exposing the engine's own
 * types.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { PlannedChange, PlannedStep } from "../model/runs/plan.ts";
import { type AssessmentJson, assessmentJson } from "./assessment_json.ts";
import type { ShownPlan } from "./impact.ts";
import { heldChanges } from "./plan_approval.ts";
import type { Quorum } from "../model/quorum/quorum.ts";
import { plain, type Refusal, withPreconditions } from "../model/problems/refusal.ts";
import type { SettingChange } from "../model/settings/settings.ts";
import type { Stranding } from "../model/network/clients.ts";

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
      /** The node that the change is about, if there is a single one. For a replacement, it is the new node. */
      readonly node?: string;
      /** The member that is removed or repaired, by id. */
      readonly member?: string;
      /** True for the first change, which runs as shown. Later changes are forecasts. */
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
      /** The settings that the change writes for an existing member, with their old and new values. */
      readonly settings?: readonly SettingChange[];
      /** What to change in another tool that owns files of the members. */
      readonly otherOwner?: readonly string[];
      /** The clients whose address lists would name at most one member after the change, and the list that they need. */
      readonly clients?: Stranding;
      readonly quorumAfter: Quorum;
    }[];
    /** The id for `apply --plan`. Omitted if there is nothing to approve. */
    readonly id?: string;
    /** With `id`: the further changes that it approves, which `apply` would not make now without it. */
    readonly heldChanges?: PlanDocument["services"][number]["changes"];
    /** The planned work that waits for its time. `reason.until` says until when. */
    readonly waiting?: readonly Refusal[];
    readonly refusals: readonly Refusal[];
    /** The hosts that `policy.reboot` will reboot, and its window as the config has it. */
    readonly reboots?: { readonly nodes: readonly string[]; readonly window: string };
    /** More changes may follow, which can be planned only after these. */
    readonly partial?: true;
    /** The certificate files that are written before the changes, if any. */
    readonly certificates?: readonly string[];
    /** The steps that write the certificate files. */
    readonly certificateSteps?: PlanDocument["services"][number]["changes"][number]["steps"];
  }[];
}

/** Several services' plans as one document. */
export const planDocument = (plans: readonly ShownPlan[]): PlanDocument => ({
  schemaVersion: 1,
  services: plans.map((plan) => ({
    name: plan.name,
    case: plan.case,
    quorum: quorum(plan.seen.quorum),
    ...(plan.assessment && { assessment: assessmentJson(plan.assessment) }),
    ...(plan.reboots && { reboots: plan.reboots }),
    ...(plan.isPartial && { partial: true }),
    ...(plan.certificates && { certificates: plan.certificates }),
    ...(plan.certificateSteps && { certificateSteps: steps(plan.certificateSteps) }),
    ...(plan.approval && { id: plan.approval.id, heldChanges: heldChanges(plan).map(changeJson) }),
    changes: plan.changes.map(changeJson),
    ...(plan.deferred && { waiting: plan.deferred }),
    refusals: plan.refusals.map(plain).map(withPreconditions),
  })),
});

const changeJson = (planned: PlannedChange) => ({
  case: planned.change.case,
  ...about(planned.change),
  exact: planned.exact,
  steps: steps(planned.steps),
  ...(planned.settings && { settings: planned.settings }),
  ...(planned.otherOwner && { otherOwner: planned.otherOwner }),
  ...(planned.clients && { clients: planned.clients }),
  quorumAfter: quorum(planned.quorumAfter),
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
