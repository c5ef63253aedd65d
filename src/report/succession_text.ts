/**
 * Says what a run may do to hosts outside the config (S33): in a plan, and before a `recover` or `restore`.
 *
 * @module
 */
import type { OutsideHost, Target } from "../model/observation.ts";
import { type Lineage, type OldHost, oldHostText } from "../model/old_cluster.ts";
import { hang, type Line } from "./lines.ts";

const row = (label: string, text: string): readonly Line[] => hang(`  ${label.padEnd(13)}`, text, "yellow");
const listOf = (hosts: readonly OldHost[]): string => hosts.map(oldHostText).join(", ");
const goneFlags = (hosts: readonly OldHost[]): string =>
  hosts.map(({ addresses }) => `--gone ${addresses[0]}`).join(" ");

/** Whether the new cluster is a successor or a copy, and what becomes of the old hosts outside the config. */
export function successionLines(target: Target, succession: Lineage): readonly Line[] {
  const { copyName } = succession;
  const isHeld = copyName !== undefined && copyName !== target.policy.confirmedCopy;
  return [
    ...succession.kind === "copy" ? copyLines(succession) : successorLines(target, succession),
    ...isHeld && succession.kind === "successor" && succession.isCopyOfOther
      ? row("only a copy", STAYS_COPY)
      : [],
    ...isHeld ? row("not used", HELD) : [],
  ];
}

const STAYS_COPY = "the data comes from a cluster on other hosts, which will not be fenced or changed. " +
  "If they are gone for good, add --gone with the address of each";

const HELD = "a copy runs no `publish:` or hook, and writes to neither `backup.dir` nor `backup.copyTo`, " +
  "until you confirm it. `quorate status` will show how";

function successorLines(
  target: Target,
  { givenUp, unfenced }: Lineage & { readonly kind: "successor" },
): readonly Line[] {
  const contactsFormerHosts = !target.policy.removeUnfenced && !target.policy.onlyListedHosts;
  const toFence = givenUp.filter(({ isRecorded }) => isRecorded && contactsFormerHosts);
  const unreachable = givenUp.filter((host) => !toFence.includes(host));
  const lines: Line[] = [];
  if (toFence.length > 0) {
    const fence = "When they answer, apply stops the service there, and renames its data";
    lines.push(...row("given up", `${listOf(toFence)}, outside the config. ${fence}`));
  }
  if (unreachable.length > 0) {
    const why = contactsFormerHosts ? "has no record of them" : "contacts no host outside the config";
    lines.push(
      ...row(
        "given up",
        `${listOf(unreachable)}. This manager ${why}, so they will not be fenced. ${KEEP_OFF}`,
      ),
    );
  }
  if (unfenced.length > 0) {
    const giveUp = `To give them up, add ${goneFlags(unfenced)}`;
    lines.push(...row("left alone", `${listOf(unfenced)} will not be fenced. ${KEEP_OFF}. ${giveUp}`));
  }
  return lines;
}

const KEEP_OFF = "Keep them powered off, or they may run the old cluster again";

function copyLines({ why, hosts }: Lineage & { readonly kind: "copy" }): readonly Line[] {
  const reasons = {
    serves: `the old cluster still serves. Its hosts ${listOf(hosts)} will not be fenced or changed`,
    answers: `the old cluster may still serve. Its hosts ${listOf(hosts)} will not be fenced or changed`,
    silent: `Quorate found no quorum on the old cluster's hosts ${listOf(hosts)}, and will not fence them. ` +
      `If they are gone for good, add ${goneFlags(hosts)}, and the new cluster replaces the old one`,
    unknown: "Quorate does not know the old cluster's hosts, so they may still serve, and will not be fenced",
  };
  return row("only a copy", reasons[why]);
}

/** The hosts outside the config that `apply` may change, now or later. */
export const outsideHostLines = (hosts: readonly OutsideHost[] = []): readonly Line[] =>
  hosts.flatMap(({ name, host, why }) =>
    hang(
      "  outside ",
      `${name} (${host}) is not in the config. ` +
        (why === "givenUp"
          ? "It was given up, so apply fences it when it answers"
          : "It is a host of this cluster, so apply fences it once its member has been removed"),
      "yellow",
    )
  );
