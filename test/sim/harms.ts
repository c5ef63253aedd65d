/** The refusals that may call an operator although the cluster has a leader, each with the harm that acting could do. */
import type { ReasonKind } from "../../src/model/reason.ts";
import type { Schedule } from "../../src/sim/scenario.ts";

const HARMS: Readonly<Partial<Record<ReasonKind, string>>> = {
  diverged: "the discarded copy may be the only one with some writes",
  dataMissing: "without a latch or a roster, a repair may fill the wrong disk",
  dataDamaged: "the data may be another member's",
  unreadable: "the data may be another cluster's",
  memberTwice: "the original may be taken for the copy",
  notThisService: "the cluster may be another service's",
  keepsNobody: "a wrong config would move the whole cluster",
  pathBlocked: "voters that cannot connect elect no leader",
  quorumAtRisk: "the step would end the quorum",
  marginAtRisk: "one more failure during the step would end the quorum",
  restartStopsAll: "clients would get no service during the restart",
  serverNeeded: "clients would get no service during the restart",
  listNotSeen: "servers with different lists need not share a majority",
  otherBootstrap: "two lists of first members could form two clusters",
  joinUnderWay: "a second join would change the majority that the first one counts on",
  triedInVain: "the change keeps failing, and each try disturbs the cluster",
  unsupported: "the service would reject the change, or not survive it",
};

/** The calls for an operator that no listed harm justifies. */
export const needlessCalls = ({ seed, calls = [] }: Schedule): readonly string[] =>
  calls.filter(({ reason }) => reason === undefined || !(reason.kind in HARMS))
    .map(({ rule, evidence }) => `seed ${seed}: ${rule}: ${evidence}`);
