/**
 * Describes a service in an operator's terms, for alerts and for the last line of a run: what has happened, how many more
 * failures the cluster tolerates, and what helps. It reads the typed reasons of refusals, never their text.
 *
 * @module
 */
import { isSplit } from "../model/problems/problem.ts";
import type { AdviceText } from "../model/advice/advice_text.ts";
import { advise } from "../model/advice/advise.ts";
import type { NamedChange } from "../model/runs/change.ts";
import type { Quorum } from "../model/quorum/quorum.ts";
import { gistOf, needsOperator, type Refusal, RULED_OUT } from "../model/problems/refusal.ts";
import { sentence } from "./sentence.ts";

/** Whether this change has started a new cluster in place of a lost one. */
export const isRecovery = (change: NamedChange): boolean =>
  change.case === "recover" || change.case === "restore";

/** Whether an upgrade has paused because the config asks for that. That is a notice, not a problem. */
export const isUpgradePause = ({ reason }: Refusal): boolean => reason?.kind === "upgradePaused";

/** Whether the refusal is only a pause that an operator wants. */
export const isPause = ({ reason }: Refusal): boolean =>
  (reason?.kind === "paused" && !reason.overdue) || reason?.kind === "upgradePaused";

const SETUP_FAULTS: ReadonlyMap<string, string> = new Map([
  ["foreignUnit", "a member has no unit of its own"],
  ["strayGuard", "the start guard is on another service's unit"],
  ["startNeverEnds", "the start of a member does not finish"],
  ["temporaryOverride", "a member runs with temporary settings"],
  ["misplacedData", "a member's data is not where Quorate has recorded it"],
]);

/** What is wrong, such as "n3 is down"; undefined if a rule only forbids a change. */
export function situationOf(refusal: Refusal): string | undefined {
  const { reason, rule } = refusal;
  if (isSplit(refusal)) return "two clusters serve at once";
  switch (reason?.kind) {
    case "memberSilent":
      // Under S4, the other members have confirmed that the member is down. Under S24, its state is unknown.
      return `${reason.node ?? `member ${reason.member}`} ${rule === "S4" ? "is down" : "cannot be reached"}`;
    case "unreachable":
      return `${reason.node} cannot be reached over SSH`;
    case "notRoot":
    case "lacksPrograms":
      return `${reason.node} cannot be managed`;
    case "notServing":
      if (rule === "S24") return `the health of ${reason.node} is not proven`;
      return `${reason.node} is running but does not serve requests`;
    case "heldByPerson":
      return `the unit on ${reason.node} is ${reason.unit}`;
    case "inMaintenance":
      return `${reason.node} is in maintenance`;
    case "diskFull":
      return `the disk of ${reason.node} is full`;
    case "diskReadOnly":
      return `the disk of ${reason.node} is read-only`;
    case "dataDamaged":
      return `the data on ${reason.node} is damaged`;
    case "dataMissing":
      return `the data on ${reason.node} is missing`;
    case "pathBlocked":
      if (reason.largePackets !== undefined) {
        const result = reason.largePackets === "lost" ? "are lost" : "could not be tested";
        return `large packets from ${reason.from} to ${reason.to} ${result}`;
      }
      return `${reason.from} cannot reach port ${reason.port} of ${reason.to}`;
    case "justRecovered":
      return `${reason.node} ${reason.outages > 1 ? "keeps failing" : "has just recovered"}`;
    case "unstable":
      return "the cluster is unstable";
    case "lastAddress":
      return `${reason.node} is the last member that a client knows`;
    case "clientStranded":
      return "a client needs the new addresses";
    case "clientCannotConnect":
      return "new clients cannot connect";
    case "clientFailed":
      return "a client has failed";
    case "backupMissing":
      return reason.target === undefined ? "a backup has failed or is overdue" : "a backup copy is missing";
    case "certificateExpires":
      return `${reason.of === "ca" ? "a CA" : "a certificate"} ${
        reason.expired ? "has expired" : "expires within 30 days"
      }`;
    case "runsExpired":
      return "members run with expired certificates";
    case "reverted":
      return "another tool reverts a setting";
    case "undeclaredEffect":
      return "a step had an unexpected effect";
    case "triedInVain":
      return "a change keeps failing";
    case "quorumUnknown":
      return "the state of the quorum is unknown";
    case "unsupported":
      return SETUP_FAULTS.get(reason.what);
    case "configCutOff":
      return "the config may be truncated";
    case "tooFewMembers":
      return `the config lists only ${reason.listed === 1 ? "one member" : "two members"}`;
    case "paused":
      return reason.overdue ? "a pause is overdue" : "changes are paused";
    case "readOnly":
      return "a change is due, and must be made by hand";
    case "notAllowed":
      return `approval is needed to ${reason.work}`;
    case "planDiffers":
      return `the plan ${reason.id} is outdated`;
    case "planOverdue":
      return reason.config === "same"
        ? `the approved plan ${reason.id} is still unfinished`
        : `the config is not that of the approved plan ${reason.id}`;
    case "deferred":
      return `${reason.work} waits`;
    case "upgradePaused":
      return `the upgrade to ${reason.version} is paused before ${reason.node}`;
    case "refusesWrites":
      return "the cluster refuses writes";
    case "diverged":
      return "the members hold different data";
    case "triedJustNow":
      return needsOperator(refusal) ? "a change has failed" : "waiting before the next try";
    default: {
      const gist = gistOf([refusal]);
      return gist === RULED_OUT ? undefined : gist;
    }
  }
}

/** More situations than this do not fit into a headline. */
const MOST_NAMED = 3;

/** Summarizes what is wrong in one clause. Undefined if all these refusals only forbid a change. */
export function headlineOf(refusals: readonly Refusal[]): string | undefined {
  // A wait between two attempts is left out if anything else is wrong.
  const urgent = refusals.filter((r) => r.reason?.kind !== "triedJustNow" || needsOperator(r));
  const all = [...new Set((urgent.length > 0 ? urgent : refusals).flatMap((r) => situationOf(r) ?? []))];
  if (all.length === 0) return undefined;
  const more = all.length - MOST_NAMED;
  return all.slice(0, MOST_NAMED).join("; ") + (more > 0 ? `; and ${more} more` : "");
}

/** A summary of these refusals, such as "n3 is down". */
export const problemText = (refusals: readonly Refusal[]): string => headlineOf(refusals) ?? RULED_OUT;

/**
 * Says how many failures the cluster tolerates, such as "The cluster has 2 of 3 voters and cannot lose another."
 * Undefined unless the quorum was seen.
 */
export function marginOf(
  seen: { readonly state: string; readonly quorum: Quorum } | undefined,
): string | undefined {
  if (seen?.state !== "held" || seen.quorum.margin < 0) return undefined;
  const { healthy, voters, margin } = seen.quorum;
  const left = margin > 0 ? `can lose ${margin}` : `cannot lose ${healthy < voters ? "another" : "any"}`;
  return `The cluster has ${healthy} of ${voters} voter${voters === 1 ? "" : "s"} and ${left}.`;
}

/**
 * The recommended remedy in short; undefined where only the refusal's own advice can say it. `recovered`: a new
 * cluster has just replaced a lost one, and hosts that come back with their disks could revive the old one.
 */
export function remedyOf({ remedies, reason }: Refusal, recovered: boolean): AdviceText | undefined {
  const [first] = remedies ?? [];
  if (reason?.kind === "notAllowed" && first?.do === "quorate") {
    return advise({ to: "approve it", run: first.args });
  }
  if (first?.do !== "removeMember" || first.replace !== true) return undefined;
  const replace = advise({ replace: "it", with: "`quorate edit`" });
  if (recovered) return advise({ keep: [first.node, "powered off"] }, "and", replace);
  // Do not advise bringing back a node that is not a member, because an earlier recovery may have given it up.
  if (reason?.kind === "unreachable") return advise({ if: `${first.node} is gone for good`, do: replace });
  return advise({ bringBack: first.node }, "or", replace);
}

export function remedySentence(refusal: Refusal, recovered: boolean): string | undefined {
  const remedy = remedyOf(refusal, recovered);
  return remedy && sentence(remedy);
}

/**
 * The name of a refusal's rule in text. A maintenance uses the rule `masked` in JSON and metrics, but is called
 * "maintenance" here, because it masks no unit.
 */
export const labelOf = ({ rule, reason }: Refusal): string =>
  reason?.kind === "inMaintenance" ? "maintenance" : rule;

/** Lists the rules of these refusals, such as "S4, S9". */
export const rulesOf = (refusals: readonly Refusal[]): string =>
  [...new Set(refusals.map(labelOf))].join(", ");
