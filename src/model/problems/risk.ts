/**
 * What each rule protects, and the risks that an operator may accept with `--accept`. `docs/refusals.md` shows this
 * table.
 *
 * A permanent loss of the quorum counts as a danger to data, because only `recover` can repair it. So an operator may
 * override an objection only if every member keeps its data and identity, and starting members is enough to restore the
 * quorum.
 *
 * @module
 */
import type { RuleName } from "./rule_name.ts";

/**
 * The texts of each risk. `applies` describes the objection in the manual. `mayHappen` is shown to the operator before
 * the confirmation.
 */
export const riskTexts = {
  outage: {
    applies: "a stop or restart that loses the quorum",
    mayHappen:
      "clients get no service until the member runs again. If it does not start, the outage lasts until you repair it",
  },
  lowerMargin: {
    applies: "a change that keeps the quorum, but tolerates fewer failures",
    mayHappen: "the cluster keeps its quorum, but fewer further failures are enough to stop it",
  },
  doubtfulVoter: {
    applies: "a stop that relies on an unproven voter",
    mayHappen: "if that voter cannot store writes, clients get no service until the member runs again",
  },
  noRejoin: {
    applies: "a stop after which the member might not rejoin",
    mayHappen: "the member may stay out of the quorum until you have removed that cause",
  },
  partialRestart: {
    applies: "a rolling restart that skips unhealthy members",
    mayHappen: "only the healthy members are restarted, and the others keep running as they are",
  },
  quickRemoval: {
    applies: "one more removal at once",
    mayHappen: "if the config is wrong, the cluster loses more voters before anybody can notice",
  },
  election: {
    applies: "stopping or removing the leader",
    mayHappen: "writes wait or fail until the other members have elected a leader",
  },
  stoppedDependents: {
    applies: "stopping dependent units",
    mayHappen: "those units stop, and cannot start again until you change their dependency",
  },
  instability: {
    applies: "planned work on an unstable service",
    mayHappen: "if another member stalls or exits meanwhile, clients may get no service until it is back",
  },
  strandedClient: {
    applies: "removing the last address that a client knows",
    mayHappen: "that client cannot connect after its next start, until you give it the new addresses",
  },
} as const;
export type RiskName = keyof typeof riskTexts;

/**
 * What a rule protects. `prerequisite`: the change cannot work, or a fact is missing. `decision`: a choice that the
 * operator has made, and can change.
 */
type Protected = "data" | "identity" | "availability" | "prerequisite" | "decision";

interface RuleKind {
  readonly protects: readonly Protected[];
  /** The objections of this rule that protect only availability, and so may be accepted. Omitted if there are none. */
  readonly risks?: readonly RiskName[];
}

export const ruleKinds: Readonly<Record<RuleName, RuleKind>> = {
  S1: { protects: ["data", "identity"] },
  S2: { protects: ["identity"] },
  S3: { protects: ["data", "identity"] },
  S4: { protects: ["prerequisite", "availability"], risks: ["doubtfulVoter"] },
  S5: { protects: ["prerequisite"] },
  S6: { protects: ["data", "availability"], risks: ["outage", "doubtfulVoter"] },
  S7: { protects: ["data", "availability"], risks: ["lowerMargin", "noRejoin", "partialRestart"] },
  S8: { protects: ["data"] },
  S9: { protects: ["availability"], risks: ["quickRemoval"] },
  S10: { protects: ["data", "identity"] },
  S11: { protects: ["availability"], risks: ["election"] },
  // The restart preflight also finds members that would start without their data.
  S12: { protects: ["data", "availability"], risks: ["doubtfulVoter"] },
  S13: { protects: ["identity"] },
  S14: { protects: ["data"] },
  S15: { protects: ["data"] },
  S16: { protects: ["data"] },
  S17: { protects: ["identity"] },
  S18: { protects: ["data"] },
  S19: { protects: ["data", "identity"] },
  S20: { protects: ["data"] },
  S21: { protects: ["decision"] },
  S22: { protects: ["data", "prerequisite"] },
  S23: { protects: ["decision"] },
  S24: { protects: ["prerequisite", "availability"], risks: ["doubtfulVoter"] },
  S25: { protects: ["identity"] },
  // A new version may convert the data, so that the old one cannot read it.
  S26: { protects: ["data"] },
  S27: { protects: ["data"] },
  S28: { protects: ["data", "availability"], risks: ["outage", "lowerMargin", "noRejoin"] },
  S29: { protects: ["availability"], risks: ["stoppedDependents"] },
  S30: { protects: ["availability"], risks: ["instability"] },
  S31: { protects: ["availability"], risks: ["strandedClient"] },
  S32: { protects: ["data"] },
  S33: { protects: ["data", "identity"] },
  masked: { protects: ["decision"] },
  node: { protects: ["data", "prerequisite"] },
  alarm: { protects: ["prerequisite"] },
  reach: { protects: ["prerequisite"] },
  state: { protects: ["prerequisite"] },
  config: { protects: ["prerequisite"] },
  playbook: { protects: ["decision"] },
  plugin: { protects: ["prerequisite"] },
};

/** One objection that may be accepted, with the situation in which it was raised. */
export interface Risk {
  readonly rule: RuleName;
  readonly name: RiskName;
  /** `stop`, or the effect of the step. */
  readonly step: string;
  /** The node that the step affects, or the service if the step affects all nodes. */
  readonly of: string;
  readonly voters: readonly string[];
  /** What else is wrong, such as unhealthy voters and blocked paths. */
  readonly faults: readonly string[];
}

/** Whether the accepted risk covers the present one: the objection is the same, and the situation is no worse. */
export const covers = (accepted: Risk, now: Risk): boolean =>
  accepted.rule === now.rule && accepted.name === now.name && accepted.step === now.step &&
  accepted.of === now.of && accepted.voters.join() === now.voters.join() &&
  now.faults.every((fault) => accepted.faults.includes(fault));

/** The risks that an operator has accepted for one service during one command. They are never stored. */
export class Acceptances {
  risks: readonly Risk[] = [];

  add(risk: Risk): void {
    this.risks = [...this.risks, risk];
  }

  /**
   * Uses up the acceptance of a stop of `node`, which is valid for one stop only. Returns whether there was such an
   * acceptance.
   */
  spendStopOf(node: string): boolean {
    const before = this.risks;
    this.risks = before.filter(({ step, of }) => step !== "stop" || of !== node);
    return this.risks.length < before.length;
  }
}
