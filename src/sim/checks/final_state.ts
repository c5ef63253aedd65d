/**
 * What must be true at the end of a schedule: the service is as the config says, or a refusal gives a true reason.
 *
 * @module
 */
import type { Result } from "../operator.ts";
import { isLimit, isUnconfirmed, untrue } from "./refusal_reasons.ts";
import { startable, type Truth } from "./true_state.ts";

/** Judges the result of the last run. */
export function judgeEnd(truth: Truth, { outcome, refusals, failedOn }: Result): void {
  const isKept = outcome === "steady" && truth.target.policy.readOnly === undefined;
  // If the config forbids a change, that change is not expected. Each refusal must still be true.
  const isLimited = outcome !== "steady" && refusals.some(isLimit);
  const undone = isLimited ? undefined : truth.world.cluster.leftUndone?.(isKept);
  if (undone !== undefined) {
    truth.world.violate("after the faults the config is reached, or a true reason told", undone);
  }
  if (outcome === "steady") return judgeSteady(truth);
  if (outcome === "failed" && refusals.length === 0 && failsBootstrap(truth, failedOn)) return;
  // S13 also holds back the confirmation of a join. The next runs are judged after the operator has reviewed the step.
  const isHalted = refusals.some(({ reason }) => reason?.kind === "undeclaredEffect");
  const lasting = refusals.filter(({ reason }) =>
    !(isHalted && reason?.kind === "joinUnderWay" && isUnconfirmed(truth, reason.member))
  );
  const wrong = lasting.map((r) => untrue(r, truth)).find((why) => why !== undefined);
  // A blocked network path may stop a restart in the middle of a change. The run then ends as unfinished instead of refused.
  const isBlocked = outcome === "unfinished" && refusals.every((r) => r.reason?.kind === "pathBlocked");
  // A start fails if the quorum stays unknown. The run must then say why.
  const isUnknown = outcome === "failed" && refusals.every((r) => r.reason?.kind === "quorumUnknown");
  const refused = outcome === "refused" || outcome === "quorumLost" || isBlocked || isUnknown;
  if (refused && refusals.length > 0 && wrong === undefined) return;
  const which = refusals.map((r) => `${r.rule}: ${r.evidence}`).join("; ");
  truth.world.violate(
    "after the faults the config is reached, or a true reason told",
    `${outcome}${wrong === undefined ? ` ${which}` : `, and ${wrong} (${startable(truth) ?? which})`}`,
  );
}

/**
 * Whether this host makes a bootstrap fail: the cluster has no quorum yet, and the host has damage that no error proves.
 * Quorate can then only report the failed start.
 */
function failsBootstrap({ world }: Truth, host = ""): boolean {
  const h = world.hosts.get(host);
  return world.record() === undefined && h?.own.disk?.damage?.proof === "none" && h.marks.has("intent") &&
    [...world.hosts.values()].every(({ marks }) => !marks.has("latch"));
}

function judgeSteady({ world, target: { desired, spares = [], version, policy } }: Truth): void {
  const record = world.record();
  const hosts = [...world.hosts.values()];
  const wanted = desired.map((node) => node.name).sort().join(" ");
  const are = record?.map((member) => world.nodeOf(member)?.name ?? "?").sort();
  // A spare may stand in for any member.
  const allowed = [...desired, ...spares].filter((node) => are?.includes(node.name));
  if (
    are?.length !== desired.length || allowed.length !== desired.length ||
    record?.some((member) => member.role !== "voter")
  ) {
    world.violate("steady means as desired", `recorded: ${are?.join(" ") ?? "nobody"}; desired: ${wanted}`);
  }
  const other = hosts.find((host) =>
    version !== undefined && record?.some((member) => member.id === host.peer?.id) &&
    !`${world.cluster.view(host).version}.`.startsWith(`${version}.`)
  );
  if (other !== undefined) {
    world.violate(
      "all members run the version of the config",
      `${other.name} runs ${world.cluster.view(other).version}, not ${version}`,
    );
  }
  // Data without a cluster id is identified as soon as the service runs on it again. The service never starts on damaged
  // data.
  const left = hosts.find(({ own: { disk } }) =>
    disk?.clusterId !== "" && disk?.damage?.nameless !== true &&
    disk?.realm === world.leaders()[0]?.disk.realm && !disk?.pristine &&
    record?.every((member) => member.id !== disk?.memberId)
  );
  if (left !== undefined && policy.readOnly === undefined) {
    world.violate(
      "who was removed does not come back",
      `${left.name} still holds the data of member ${left.own.disk?.memberId}`,
    );
  }
}
