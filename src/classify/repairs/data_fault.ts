/**
 * S3: reports a member whose node lacks its data, without proof that the data is gone. The disk may only be unmounted, so an
 * operator decides.
 *
 * @module
 */
import { type AdviceText, asAdvice } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { causesIn } from "../../model/problems/causes.ts";
import { ownErrorOf } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Member } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { systemctl } from "../../model/advice/unit_command.ts";
import { replaceableAt } from "../../node/mount_proof.ts";
import { neverRan } from "../no_quorum/bootstrap.ts";
import type { Input } from "../input.ts";
import { compareWithRoster, reinstalledText } from "./reinstalled.ts";

export function dataFault(input: Input, member: Member, facts: NodeFacts): Refusal {
  const { node, data } = facts;
  if (!data.unreadable) return missingData(input, member, facts);
  const known = identityFault(facts);
  return {
    rule: "S3",
    evidence: known?.evidence ?? `the data on ${node} cannot be read: ${data.why}`,
    unblock: known?.cure ??
      advise({ check: `the disk and the permissions of ${data.place?.dataPath}`, on: node }),
    reason: { kind: "unreadable", node, what: "data" },
  };
}

function missingData(input: Input, member: Member, facts: NodeFacts): Refusal {
  const { target } = input;
  const { id } = member;
  const byRoster = compareWithRoster(input, member);
  if (byRoster === "reinstalled") return reinstalledHost(member, facts);
  const { node, data, volatile } = facts;
  const refusal = {
    rule: "S3",
    evidence: `the data of member ${id} is not found on ${node}: ${
      volatile?.what ?? data.why ?? byRoster?.why ?? "it may be wiped, or its disk may not be mounted"
    }`,
    unblock: identityFault(facts)?.cure ?? byRoster?.unblock ?? usualAdvice(facts),
    reason: { kind: "dataMissing", node, member: id },
  } as const;
  if (volatile !== undefined) {
    return {
      ...refusal,
      unblock: asAdvice(volatile.now.replace("SERVICE NODE", `${target.service} ${node}`)),
    };
  }
  if (neverRan(facts)) {
    const evidence = `member ${id} was never started on ${node}: its bootstrap was interrupted`;
    return {
      ...refusal,
      evidence,
      unblock: advise({ note: `the node ${node} has to join as a new member` }),
      preconditions: [],
    };
  }
  if (hasWrongPath(facts)) {
    const unblock = advise(
      { correct: "the data directory under `options:`" },
      "or",
      input.judge.hasNodeOptions
        ? { if: `only ${node} differs`, correct: "it under `nodeOptions:`" }
        : { give: [node, "the same directory as the other members, with any data that it has"] },
    );
    return { ...refusal, unblock, preconditions: [{ kind: "configured", key: "options" }] };
  }
  if (data.state === "blank") {
    const evidence = `the data of member ${id} on ${node} has no record of a vote: ` +
      "the data was restored by hand, or the member was started on an empty disk";
    return { ...refusal, evidence };
  }
  if (data.state !== "present") return refusal;

  const holds = dataOwner(facts);
  if (holds === id && facts.view?.pristine === "yes") return hiddenDefault(member, facts);
  const evidence = holds === undefined
    ? `${node} should hold the data of member ${id}, but holds data that cannot be read`
    : `${node} should hold the data of member ${id}, but holds that of member ${holds}`;
  return { ...refusal, evidence, reason: { kind: "wrongData", node, member: id, holds } };
}

/** The refusal for a reinstalled host whose member gets no new id. */
const reinstalledHost = (member: Member, { node }: NodeFacts): Refusal => ({
  rule: "S3",
  evidence: reinstalledText(member),
  unblock: advise(
    { if: `the former disk of ${node} still exists`, start: "the host from that disk" },
    "or",
    { keep: ["that disk", "from ever starting again"] },
    ":",
    { note: "no two disks may vote as one member" },
  ),
  reason: { kind: "dataMissing", node, member: member.id },
});

/**
 * The refusal if the data disk was mounted over a running default instance of the package. That process still uses the
 * files underneath the mount.
 */
const hiddenDefault = ({ id }: Member, { node, unit }: NodeFacts): Refusal => ({
  rule: "S3",
  evidence:
    `${node} has the data of member ${id}, but runs the package's default instance, which was started ` +
    "before that data was in place",
  unblock: advise(
    { stop: "that instance", on: node, with: systemctl("stop", unit) },
    { note: "the next `quorate apply` starts the member" },
  ),
  reason: { kind: "notServing", node },
  remedies: [{ do: "unit", node, verb: "stop" }],
});

function usualAdvice(facts: NodeFacts): AdviceText {
  const { node, data, latch } = facts;
  const mount = advise({ mount: "the right disk", on: node }, "or", { correct: "the path of its data" });
  // Without a latch, the member may have failed at its very first start, before it stored anything.
  const mayBeFirstStart = latch === "none" && (data.state === "empty" || data.state === "blank");
  const point = typeof latch === "object" ? replaceableAt(latch) : undefined;
  if (point !== undefined && data.state === "unknown") {
    return advise(
      mount,
      { if: "that disk is lost, and you have detached it", mount: `a newly formatted disk at ${point}` },
      { note: "Quorate accepts that" },
    );
  }
  if (!mayBeFirstStart || ownErrorOf(facts) === undefined) return mount;
  return advise(
    { findCause: node },
    "and",
    { fix: "it" },
    { if: "the member has ever run", do: advise("first", mount) },
  );
}

/** The id of the member whose intact data the node has. */
export const dataOwner = ({ data }: NodeFacts): string | undefined =>
  data.state === "present" && typeof data.identity === "object" ? data.identity.memberId : undefined;

/** The plugin's finding that the data is intact, and only the member id stored next to it is missing or wrong. */
function identityFault(facts: NodeFacts): ReturnType<typeof causesIn> {
  const notices = facts.notices.filter(({ code }) => code === "identity");
  return causesIn({ nodes: { [facts.node]: { ...facts, notices } } });
}

/**
 * Whether the config's data directory differs from the one in the node's marks. Without marks, it is compared with the
 * directory that the service uses.
 */
function hasWrongPath({ data, latch, started }: NodeFacts): boolean {
  if (data.state !== "unknown" || data.identity === "unknown" || data.place === undefined) return false;
  const mark = latch === "none" ? started : latch;
  return mark === "none" || (mark !== "unknown" && mark.dataPath !== data.place.dataPath);
}
