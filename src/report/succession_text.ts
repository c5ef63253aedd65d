/**
 * Says what a run may do to hosts outside the config (S33): in a plan, and before a `recover` or `restore`.
 *
 * @module
 */
import type { OutsideHost, Target } from "../model/facts/observation.ts";
import {
  addressOf,
  type Lineage,
  type OldHost,
  oldHostText,
  type UnlistedCluster,
} from "../model/history/old_cluster.ts";
import { hang, type Line } from "./lines.ts";

const row = (label: string, text: string): readonly Line[] => hang(`  ${label.padEnd(13)}`, text, "yellow");
const listOf = (hosts: readonly OldHost[]): string => hosts.map(oldHostText).join(", ");
const goneFlags = (hosts: readonly OldHost[]): string =>
  hosts.map((host) => `--gone ${addressOf(host)}`).join(" ");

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

const HELD =
  "a cluster copy runs no `publish:` or hook, and writes to neither `backup.dir` nor `backup.copyTo`, " +
  "until you confirm it. `quorate status` will show how";

const contactsFormerHosts = ({ policy }: Target): boolean =>
  !policy.removeUnfenced && !policy.onlyListedHosts;

function successorLines(
  target: Target,
  { givenUp, unfenced }: Lineage & { readonly kind: "successor" },
): readonly Line[] {
  const toFence = givenUp.filter(({ isRecorded }) => isRecorded && contactsFormerHosts(target));
  const unreachable = givenUp.filter((host) => !toFence.includes(host));
  const lines: Line[] = [];
  if (toFence.length > 0) {
    const fence = "When they answer, apply stops the service there, and renames its data";
    lines.push(...row("given up", `${listOf(toFence)}, outside the config. ${fence}`));
  }
  if (unreachable.length > 0) {
    const why = contactsFormerHosts(target) ? "has no record of them" : "contacts no host outside the config";
    lines.push(
      ...row(
        "given up",
        `${listOf(unreachable)}. This management node ${why}, so they will not be fenced. ${KEEP_OFF}`,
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

const silenceText = ({ hosts }: UnlistedCluster): string =>
  `the config has none of the old cluster's hosts, and they do not answer: ${listOf(hosts)}`;

/** What the new cluster needs to replace a silent one. */
export const goneFlagsText = (cluster: UnlistedCluster): string =>
  `${silenceText(cluster)}. If they are gone for good, add ${goneFlags(cluster.hosts)}. ` +
  "Without that, the new cluster is only a copy, and gets no clients";

/** The question whether silent hosts are gone for good, with what each answer does. */
export function goneOrTestLines(target: Target, cluster: UnlistedCluster): readonly Line[] {
  const { hosts, otherConfig } = cluster;
  const isFenced = hosts.every(({ isRecorded }) => isRecorded) && contactsFormerHosts(target);
  const ifGone = otherConfig === undefined
    ? "the new cluster replaces the old one, and uses `publish:`, the hooks and the backup targets. " +
      (isFenced ? "If those hosts return, apply stops the service there, and renames its data" : KEEP_OFF)
    : `not offered, because ${otherConfig} manages those hosts. If they are gone for good, ` +
      "put the new hosts into that file, and run this command with it";
  return [
    ...hang(
      "",
      `${target.service}: ${silenceText(cluster)}. Are they gone for good, or is this a test?`,
      "bold",
    ),
    ...row("gone", ifGone),
    ...row(
      "test",
      `the old hosts are left alone. The new cluster gets no clients, because ${HELD}`,
    ),
  ];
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
