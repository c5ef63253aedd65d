/**
 * Checks the cluster with each candidate config, chooses the best, and corrects it with the results of that check.
 *
 * @module
 */
import type { Trouble } from "../../model/io/fleet.ts";
import type { ServicePlan } from "../../model/runs/plan.ts";
import { failuresIn, type Readiness } from "../../model/problems/readiness.ts";
import { hasGeneratedFiles, ownerProblems } from "../../observe/other_owner.ts";
import type { SetupProblem, Wishes } from "../../playbook/contract/adopt.ts";
import { candidateConfigs } from "./candidate_configs.ts";
import type { FoundMembers } from "./find_members.ts";
import { onlyLatches } from "./first_apply.ts";
import { answersIn, planWithRetries } from "./member_list.ts";
import { movedNote, withNewAddresses } from "./moved_hosts.ts";
import { shortName } from "./names.ts";
import { asNote } from "./notes.ts";
import { OTHER_ADDRESS_ADVICE, type Search } from "./peers.ts";
import type { ProbedHost } from "./probe.ts";
import { obstaclesAmong, otherUnit, stoppedNote } from "./stopped_member.ts";
import type { Adopter, Adopting, Refused } from "./types.ts";
import { versionNotes } from "./versioned_paths.ts";
import { unsupportedReleases } from "./which_service.ts";
import { readYaml } from "./yaml.ts";

interface CheckedConfig {
  readonly text: string;
  readonly plan: ServicePlan;
  readonly readiness: Readiness | undefined;
}

interface ChosenConfig extends CheckedConfig {
  /** The nodes that could not be checked. */
  readonly unseen: readonly string[];
  readonly pluginRemarks: readonly SetupProblem[];
  /** The parts of the config that are guessed. */
  readonly doubts: readonly SetupProblem[];
  readonly notes: readonly SetupProblem[];
}

export async function chooseConfig(
  outside: Adopting,
  search: Search,
  members: FoundMembers,
): Promise<ChosenConfig | Refused> {
  const { plugin, from, login, wishes } = search;
  const { unconfirmed } = members;
  let hosts = sortedByName(members.hosts);
  const tooOld = unsupportedReleases(search, hosts);
  if (tooOld !== undefined) return tooOld;
  let candidates = candidateConfigs(plugin, from, login, hosts, wishes, unconfirmed);
  if (candidates.texts.length === 0) {
    return { kind: "unkeepable", remarks: obstaclesAmong(candidates.remarks) };
  }
  let best = await bestOf(outside, plugin, candidates.texts);
  if ("kind" in best) return best;

  const keepingSettings = hasGeneratedFiles(best.plan.seen) ? optionsToKeepSettings(search) : {};
  // If no quorum has confirmed the members, look for hosts with a new address. With a quorum, the config follows the
  // member list.
  if (unconfirmed !== undefined) {
    hosts = await withNewAddresses(search, hosts, candidates.names, best.plan.seen);
  }
  const needsCorrection = Object.keys(keepingSettings).length > 0 ||
    hosts.some(({ newAddress }) => newAddress !== undefined);
  if (needsCorrection) {
    const chosen = candidates.texts.indexOf(best.text);
    candidates = candidateConfigs(plugin, from, login, hosts, { ...keepingSettings, ...wishes }, unconfirmed);
    best = await bestOf(outside, plugin, candidates.texts.slice(chosen, chosen + 1));
    if ("kind" in best) return best;
  }

  const { seen } = best.plan;
  const { names, guessed } = candidates;
  const entries = hosts.map((host, index) => ({ node: names[index] ?? host.name, host }));
  const guesses = entries.filter(({ host }) => guessed.has(host));
  const unsafeGuesses = guesses.flatMap(({ node, host }) =>
    otherUnit(node, host, guessed.get(host) ?? [], seen)
  );
  if (unsafeGuesses.length > 0) return { kind: "unkeepable", remarks: unsafeGuesses };
  return {
    ...best,
    unseen: entries.filter(({ host }) => host.trouble !== undefined).map(({ node }) => node),
    pluginRemarks: candidates.remarks,
    doubts: [
      ...entries.flatMap(({ node, host }) => host.trouble ? uncheckedNote(node, host.trouble) : []),
      ...members.doubts ?? [],
      ...entries.flatMap(({ node, host }) => host.newAddress ? movedNote(node, host.newAddress) : []),
      ...guesses.length === 0 ? [] : [stoppedNote(guesses.map(({ node }) => node).join(", "))],
    ],
    notes: [
      ...ownerProblems(seen).map(asNote),
      ...Object.entries(keepingSettings).map(keptSettingsNote),
      ...versionNotes(readYaml(best.text)),
    ],
  };
}

/** Sorts n2 before n10. The member list is ordered by id. */
export function sortedByName(hosts: readonly ProbedHost[]): readonly ProbedHost[] {
  const collator = new Intl.Collator("en", { numeric: true });
  const hostLabel = ({ asks, member, name }: ProbedHost): string =>
    shortName(asks?.hostname?.out) ?? (member?.name || name);
  return hosts.toSorted((first, second) => collator.compare(hostLabel(first), hostLabel(second)));
}

function optionsToKeepSettings({ plugin, wishes }: Search): Wishes {
  const options = Object.entries(plugin.adopt.keepingSettings ?? {});
  return Object.fromEntries(options.filter(([name]) => !Object.hasOwn(wishes, name)));
}

const uncheckedNote = (node: string, trouble: Trouble): SetupProblem => ({
  kind: "note",
  evidence: `${node} was not checked, so its entry is a guess from the other hosts: ${trouble.detail}`,
  unblock: `${OTHER_ADDRESS_ADVICE}. Otherwise ${trouble.unblock}; then see \`quorate plan\``,
});

const keptSettingsNote = ([option, value]: readonly [string, string]): SetupProblem => ({
  kind: "note",
  evidence: `this config leaves the settings of existing members to that tool (${option}: ${value})`,
  actionable: false,
  unblock: "if only Quorate should change them, delete that line, and look at `quorate plan` first",
});

/**
 * Chooses the best candidate config. Among those whose plan only writes latches, it takes the first with the fewest
 * failed checks, because credentials that can read the status may still lack the rights for a repair. If there is no
 * such config, it takes the first with which the most members answer.
 */
async function bestOf(
  outside: Adopting,
  { adopt }: Adopter,
  texts: readonly string[],
): Promise<Refused | CheckedConfig> {
  const failures = (config: CheckedConfig): number => failuresIn(config.readiness).length;
  const answers = (config: Refused | CheckedConfig): number =>
    "kind" in config ? 0 : answersIn(config.plan.seen);
  let likeliest: Refused | CheckedConfig | undefined;
  let best: CheckedConfig | undefined;
  for (const text of texts) {
    const plan = await planWithRetries(outside.plan, adopt, text);
    const config = "kind" in plan
      ? plan
      : { text, plan, readiness: await outside.readiness(text, plan.seen) };
    if (likeliest === undefined || answers(config) > answers(likeliest)) likeliest = config;
    if ("kind" in config || !onlyLatches(config.plan)) continue;
    if (best === undefined || failures(config) < failures(best)) best = config;
    if (failures(best) === 0) break;
  }
  const chosen = best ?? likeliest;
  if (chosen === undefined) throw new RangeError("Cannot choose among no configs");
  return chosen;
}
