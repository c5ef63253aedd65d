/**
 * Lists when Quorate may ask for an operator although a majority is healthy. Each kind of refusal is mapped
 * to the harm that acting could do, so a new kind does not compile without a harm. The events of the
 * simulator and of `explore` declare which harms they may cause.
 *
 * @module
 */
import type { ReasonKind } from "../src/model/problems/reason.ts";
import { needsOperator, type Refusal } from "../src/model/problems/refusal.ts";

export type Harm =
  | "quorum"
  | "divergence"
  | "network"
  | "unknownState"
  | "wrongDisk"
  | "ownData"
  | "foreignData"
  | "identity"
  | "hostFault"
  | "failedChange"
  | "hold"
  | "wrongConfig"
  | "serviceLimit"
  | "clients"
  | "manager";

/** Marks a transient refusal. A later run continues, so it never justifies asking for an operator. */
const PASSES = undefined;
/** Marks a refusal that arises only without a quorum, or in response to an operator's own command. */
const NOT_A_CALL = undefined;

const HARMS: Readonly<Record<ReasonKind, readonly [Harm, why: string] | undefined>> = {
  quorumAtRisk: ["quorum", "the step would end the quorum"],
  marginAtRisk: ["quorum", "one more failure would end the quorum"],
  restartStopsAll: ["quorum", "one or two voters serve nothing during a restart"],
  serverNeeded: ["quorum", "servers with an older list would lose their majority"],
  listsApart: ["quorum", "each of two lists could elect a leader"],
  listNotSeen: ["quorum", "an unseen list need not share a majority with the others"],
  stillCounted: ["quorum", "servers still rely on the vote of the former member"],
  joinUnderWay: ["quorum", "a second join would change the majority that the first one counts on"],
  runsExpired: ["quorum", "the restarted member could not connect again"],
  newCaNotLoaded: ["quorum", "members would reject the new certificate"],
  unstable: ["quorum", "another member may stall during a planned stop"],

  diverged: ["divergence", "the discarded copy may be the only one with some writes"],
  rolledBack: ["divergence", "old data and backups may have the only copy of the lost writes"],
  listsDiffer: ["divergence", "the lists may be those of two clusters"],
  twoLeaders: ["divergence", "either group may have writes that the other lacks"],
  joinerServedAlone: ["divergence", "the same settings would start a second cluster again"],
  pathBlocked: ["network", "voters that cannot connect elect no leader"],

  unreadable: ["unknownState", "the data may be another cluster's, or in use"],
  quorumUnknown: ["unknownState", "the effect of a step on the quorum cannot be counted"],
  membersUnread: ["unknownState", "the wrong member could be changed"],
  leaderNotSeen: ["unknownState", "only the leader knows which members are in sync"],
  stepUnknown: ["unknownState", "a step could run twice"],

  dataMissing: ["wrongDisk", "a repair may fill the wrong disk, or give one id to two disks"],
  wrongData: ["wrongDisk", "the member's own disk may only be unmounted"],
  dataDamaged: ["ownData", "the data may be another member's, or a new copy was damaged too"],
  damageUnproven: ["ownData", "a fault of the host would cost a voter its intact data"],
  lastCopy: ["ownData", "no other member may have these writes"],

  foreignData: ["foreignData", "another cluster would lose a member"],
  holdsData: ["foreignData", "the data may be in use elsewhere, or an operator's only copy"],
  twoClusters: ["foreignData", "either cluster may have the data that counts"],
  givenUpIsBack: ["foreignData", "clients may have written to both clusters"],
  notThisService: ["wrongConfig", "the cluster may be another service's"],
  contradiction: ["unknownState", "either of two facts may be the wrong one"],
  contradicts: ["foreignData", "a restore by hand looks like a start on an empty disk"],
  runs: ["foreignData", "the process may serve other clients"],
  answers: ["foreignData", "another program has the port"],
  memberTwice: ["identity", "the quorum may depend on the vote of either node"],
  possibleCopy: ["identity", "two disks could vote with one id"],
  cannotFence: ["identity", "the config may be truncated, and the member would keep running"],

  unreachable: ["hostFault", "no step can run there; a changed host key may be another machine's"],
  memberSilent: ["hostFault", "without a spare, a removal only takes away a vote that may return"],
  notRoot: ["hostFault", "the check sees neither data nor processes"],
  lacksPrograms: ["hostFault", "without `provision`, Quorate would have to guess what to install"],
  diskReadOnly: ["hostFault", "a remount may damage the file system further"],
  diskFull: ["hostFault", "Quorate would have to delete files of others"],
  notServing: ["hostFault", "a restart has not helped, and the data is not proven damaged"],
  certificateExpires: ["hostFault", "peers would not trust a certificate from another signer"],
  triedInVain: ["failedChange", "each try disturbs the cluster; Quorate still tries, but seldom"],

  heldByPerson: ["hold", "an operator may be working on the data"],
  inMaintenance: ["hold", "an operator is working on the host"],
  paused: ["hold", "the operator has forbidden changes"],
  readOnly: ["hold", "another tool manages the members"],
  deferred: ["hold", "the operator wants planned work at another time"],
  planOverdue: ["hold", "the cluster would stay between two configs, and nobody would know"],
  planDiffers: ["hold", "nobody has reviewed these changes"],
  notAllowed: ["hold", "the operator wants to approve this work"],
  upgradePaused: ["hold", "the last upgrade ends the way back"],
  reverted: ["hold", "Quorate and another tool would restart the member in turns"],
  listEdited: ["hold", "a restart would put an operator's unfinished edit into effect"],
  undeclaredEffect: ["hold", "the step may remove or stop one more member at each run"],

  tooFewMembers: ["wrongConfig", "a truncated file would take away the fault tolerance"],
  configCutOff: ["wrongConfig", "the lost lines may have forbidden the change"],
  keepsNobody: ["wrongConfig", "the wrong file would move the whole cluster"],
  otherBootstrap: ["wrongConfig", "two lists of first members could form two clusters"],
  twoBootstraps: ["wrongConfig", "each bootstrap could form a cluster"],
  wrongStep: ["wrongConfig", "the playbook lacks a fence, a snapshot or a preparation"],
  fileFault: ["wrongConfig", "the playbook gives no steps"],
  unsupported: ["serviceLimit", "the service would reject the change, or the member would not start"],
  stepForbids: ["serviceLimit", "the playbook's own condition does not hold"],

  stopsDependents: ["clients", "dependent units would stop for good"],
  lastAddress: ["clients", "a client would know no member"],
  clientStranded: ["clients", "Quorate would have to edit and restart a client"],
  clientCannotConnect: ["clients", "Quorate would have to edit a client's configuration"],
  clientFailed: ["clients", "Quorate does not know whether a client may be restarted"],
  refusesWrites: ["clients", "a compaction discards history that clients may need"],

  reachesNobody: ["manager", "nothing can be checked"],
  notWritable: ["manager", "a change could not be recorded"],
  leaseUnknown: ["manager", "two managers could act at once"],
  notPublished: ["manager", "only the operator can repair the destination"],
  backupMissing: ["manager", "only the operator can repair the destination"],

  asideNeeded: PASSES,
  currentData: PASSES,
  enoughRemoved: PASSES,
  justRecovered: PASSES,
  leaderStays: PASSES,
  notInSync: PASSES,
  notLocked: PASSES,
  notRecorded: PASSES,
  triedJustNow: PASSES,

  backupsExist: NOT_A_CALL,
  bootstrapLostData: NOT_A_CALL,
  changedMeanwhile: NOT_A_CALL,
  enoughData: NOT_A_CALL,
  latched: NOT_A_CALL,
  newerDatabase: NOT_A_CALL,
  noData: NOT_A_CALL,
  noSuchHost: NOT_A_CALL,
  notDesired: NOT_A_CALL,
  notFenced: NOT_A_CALL,
  notGone: NOT_A_CALL,
  notInConfig: NOT_A_CALL,
  quorumHeld: NOT_A_CALL,
  quorumLost: NOT_A_CALL,
  reachedByOthers: NOT_A_CALL,
  unqueried: NOT_A_CALL,
  vanished: NOT_A_CALL,
};

export const harmOf = ({ reason }: Refusal): Harm | undefined => reason && HARMS[reason.kind]?.[0];

/** While one member waits for an operator, other work is held up for these harms. */
const CONSEQUENCES: readonly Harm[] = ["quorum", "serviceLimit", "failedChange"];

/** Returns the refusals that ask for an operator although none of the `expected` harms applies. */
export function needlessAmong(refusals: readonly Refusal[], expected: readonly Harm[]): readonly Refusal[] {
  const isFor = (harms: readonly Harm[], call: Refusal): boolean =>
    harms.some((harm) => harm === harmOf(call));
  const calls = refusals.filter(needsOperator);
  const isOperatorNeeded = calls.some((call) => isFor(expected, call) && !isFor(CONSEQUENCES, call));
  const justified = isOperatorNeeded ? [...expected, ...CONSEQUENCES] : expected;
  return calls.filter((call) => !isFor(justified, call));
}
