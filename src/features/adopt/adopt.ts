/**
 * Adopts an existing cluster in any state. It probes the hosts that the operator has named, finds the other members, and
 * generates the best config that the evidence supports. It changes nothing on any host.
 *
 * @module
 */
import type { Fleet } from "../../model/fleet.ts";
import { asNote, checkNotes, identityNotes } from "./notes.ts";
import type { Observation } from "../../model/observation.ts";
import type { ServicePlan } from "../../model/plan.ts";
import { otherUnit, stoppedNote } from "./stopped_member.ts";
import { failuresIn, type Readiness } from "../../model/readiness.ts";
import type { ProbeOf } from "../../node/check.ts";
import type { Discovery, SetupProblem, Wishes } from "../../playbook/contract/adopt.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { hasGeneratedFiles, ownerProblems } from "../../observe/other_owner.ts";
import type { SshTarget } from "../../ssh/config/settings.ts";
import {
  type Host,
  needsRoot,
  notSeen,
  type Place,
  type Probed,
  probeHosts,
  type SshLogin,
} from "./probe.ts";
import { serviceName, shortName } from "./names.ts";
import { hostOf, isSame, NAME_IT, type Search } from "./peers.ts";
import { answersIn, planWithRetries } from "./member_list.ts";
import { candidateConfigs } from "./candidate_configs.ts";
import { forCluster } from "../../playbook/checks/discovery.ts";
import { movedNote, withNewAddresses } from "./moved_hosts.ts";
import { findMembers } from "./find_members.ts";
import { versionNotes } from "./versioned_paths.ts";
import { otherServices, unsupportedReleases, whichService } from "./which_service.ts";
import { checkProvisionally, type ProvisionalCheck } from "./provisional.ts";
import { readYaml } from "./yaml.ts";
import { managerProbe, otherManagers } from "./other_managers.ts";

/** A plugin that can adopt an existing cluster. */
export interface Adopter {
  readonly name: string;
  /** The path of a custom plugin, as the config has it. */
  readonly file?: string;
  readonly adopt: Discovery;
}

/** The environment of an adoption, and the candidate plugins. The probes show which plugin applies. */
export interface Adopting {
  readonly plugins: readonly Adopter[];
  fleet(targets: readonly SshTarget[]): Fleet;
  /** Loads a config and checks its service, as `plan` does. Returns the plan, or what is wrong with the config. */
  plan(config: string): Promise<ServicePlan | Refused>;
  /** Reads the disks of the nodes that a plan has reached, as `recover` does. */
  survey(seen: Observation): Promise<Readonly<Record<string, Surveyed>>>;
  /** Checks what emergencies would need with a config that `plan` has accepted. */
  readiness(config: string, seen: Observation): Promise<Readiness | undefined>;
}

/** One `--from`, as typed and as parsed. */
export interface From extends Place {
  readonly text: string;
}

export interface Refused {
  /** `unkeepable`: no config keeps this cluster as it is. `unreached`: a host could not be checked. */
  readonly kind: "unkeepable" | "unreached";
  /** The name of the service, once the probes have shown it. */
  readonly service?: string;
  readonly remarks: readonly SetupProblem[];
  /** The hosts that the search had found. Left out: only those that the operator has named. */
  readonly hosts?: readonly Host[];
  readonly provisional?: ProvisionalCheck | undefined;
}

export type Adoption = Refused | {
  readonly kind: "config";
  readonly text: string;
  readonly plan: ServicePlan;
  /** Names of nodes that could not be checked. */
  readonly unseen: readonly string[];
  /** The remarks that matter during an incident too: what is guessed or unproven, and another service that is down. */
  readonly doubts: readonly SetupProblem[];
  /** Only settings name the members, and the operator may know further hosts. */
  readonly areMembersGuessed?: boolean;
  /** Those of the remarks that the check of this config has raised. */
  readonly checkNotes?: readonly SetupProblem[];
  /** Where the members come from, if no quorum has confirmed them. */
  readonly unconfirmed?: string;
  readonly remarks: readonly SetupProblem[];
};

/** Whether a plan changes only latches and refuses nothing, as the first plan of an adopted cluster must. */
export const onlyLatches = ({ changes, refusals }: ServicePlan): boolean =>
  refusals.length === 0 && changes.every(({ change }) => change.case === "repairConfig" && change.latchOnly);

export async function adopt(outside: Adopting, from: readonly From[], wishes: Wishes): Promise<Adoption> {
  const { login, hosts: probed } = await probeNamedHosts(outside, from);
  const closed = probed.flatMap(notSeen);
  const unreached: Refused | undefined = closed.length > 0
    ? { kind: "unreached", remarks: closed }
    : undefined;
  const plugin = whichService(outside.plugins, probed);
  const managed = otherManagers(outside.plugins, probed);
  if ("kind" in plugin) return unreached ?? managed ?? { kind: "unkeepable", remarks: [plugin] };
  const search: Search = { fleet: outside.fleet, plugin, login, from, wishes };
  const named = probed.map((host) => hostOf(search, host))
    .filter((host, index, hosts) => !hosts.slice(0, index).some((earlier) => isSame(host, earlier)));
  const adoption = unreached ?? await adoptService(outside, search, named, probed);
  if (adoption.kind === "config") return adoption;
  if (adoption.kind === "unkeepable" && managed !== undefined) return managed;
  return {
    kind: adoption.kind,
    service: serviceName(plugin.name, wishes),
    remarks: forCluster(adoption.remarks),
    provisional: await checkProvisionally(outside, search, adoption.hosts ?? named),
  };
}

async function adoptService(
  outside: Adopting,
  search: Search,
  named: readonly Host[],
  probed: readonly Probed[],
): Promise<Adoption> {
  const { plugin, from, login, wishes } = search;
  const found = await findMembers(outside, search, named);
  if ("kind" in found) return found;
  const { notes, unconfirmed } = found;
  const sorted = found.hosts.toSorted((a, b) => byName.compare(ownName(a), ownName(b)));
  const tooOld = unsupportedReleases(search, sorted);
  if (tooOld !== undefined) return { ...tooOld, hosts: sorted };
  const configs = (hosts: readonly Host[], options: Wishes) =>
    candidateConfigs(plugin, from, login, hosts, options, unconfirmed);
  const first = configs(sorted, wishes);
  if (first.texts.length === 0) return { kind: "unkeepable", remarks: first.remarks, hosts: sorted };
  const usual = await bestOf(outside, plugin, first.texts);
  if ("kind" in usual) return { ...usual, hosts: sorted };
  // Only a node check shows who owns the files.
  const kept = hasGeneratedFiles(usual.plan.seen) ? unlessWished(plugin.adopt.keepingSettings, wishes) : {};
  // While a quorum holds, the config describes the cluster as its member list has it.
  const all = unconfirmed === undefined
    ? sorted
    : await withNewAddresses(search, sorted, first.names, usual.plan.seen);
  const moved = all.flatMap(({ name, newAddress }, index) =>
    newAddress === undefined ? [] : [movedNote(first.names[index] ?? name, newAddress)]
  );
  const isRevised = Object.keys(kept).length > 0 || moved.length > 0;
  const last = isRevised ? configs(all, { ...kept, ...wishes }) : first;
  const best = isRevised
    ? await bestOf(outside, plugin, last.texts.filter((_, at) => first.texts[at] === usual.text))
    : usual;
  if ("kind" in best) return { ...best, hosts: sorted };
  const unseen = all.flatMap((host, i) =>
    host.trouble === undefined ? [] : [{ name: last.names[i] ?? host.name, trouble: host.trouble }]
  );
  const guessed = all.flatMap((host, index) => {
    const reasons = last.guessed.get(host);
    return reasons === undefined ? [] : [{ node: last.names[index] ?? host.name, host, reasons }];
  });
  const unlike = guessed.flatMap(({ node, host, reasons }) => otherUnit(node, host, reasons, best.plan.seen));
  if (unlike.length > 0) return { kind: "unkeepable", remarks: unlike, hosts: sorted };
  const doubts = [
    ...unseen.map(({ name, trouble }): SetupProblem => ({
      kind: "note",
      evidence: `${name} was not checked, so its entry is a guess from the member list: ${trouble.detail}`,
      unblock: `${NAME_IT}. Otherwise ${trouble.unblock}; then see \`quorate plan\``,
    })),
    ...found.doubts ?? [],
    ...moved,
    ...guessed.map(({ node }) => stoppedNote(node)),
    ...otherServices(outside.plugins, plugin, probed, wishes),
    // Without a quorum, no client could read the data.
    ...best.plan.seen.state === "held" ? forCluster(identityNotes(best.plan)) : [],
  ];
  const fromCheck = checkNotes(best.plan, best.readiness);
  return {
    kind: "config",
    checkNotes: fromCheck,
    areMembersGuessed: found.areMembersGuessed === true && best.plan.seen.state !== "held",
    doubts,
    text: best.text,
    plan: best.plan,
    unseen: unseen.map((u) => u.name),
    ...unconfirmed !== undefined && { unconfirmed },
    remarks: [
      ...notes,
      ...last.remarks,
      ...doubts,
      ...ownerProblems(best.plan.seen).map(asNote),
      ...Object.entries(kept).map(([name, value]): SetupProblem => ({
        kind: "note",
        evidence: `this config leaves the settings of existing members to that tool (${name}: ${value})`,
        actionable: false,
        unblock: "if only Quorate should change them, delete that line, and look at `quorate plan` first",
      })),
      ...versionNotes(readYaml(best.text)),
      ...fromCheck,
    ],
  };
}

const unlessWished = (options: Wishes | undefined, wishes: Wishes): Wishes =>
  Object.fromEntries(Object.entries(options ?? {}).filter(([name]) => !Object.hasOwn(wishes, name)));

/** Sorts n2 before n10. The member list is ordered by id. */
const byName = new Intl.Collator("en", { numeric: true });
const ownName = ({ asks, member, name }: Host): string =>
  shortName(asks?.hostname?.out) ?? (member?.name || name);

/** Probes the hosts that the operator has named, with sudo unless the login is root. */
async function probeNamedHosts({ fleet, plugins }: Adopting, from: readonly From[]) {
  const probes = [...plugins.map(probeOf), managerProbe];
  const user = from.find((f) => f.user !== undefined)?.user;
  const asked = from.map((f) => ({ name: f.text, place: f }));
  const login: SshLogin = { user, become: undefined };
  const hosts = await probeHosts(fleet, probes, login, asked);
  if (!hosts.some(needsRoot)) return { login, hosts };
  const sudo: SshLogin = { user, become: "sudo" };
  return { login: sudo, hosts: await probeHosts(fleet, probes, sudo, asked) };
}
const probeOf = ({ name, adopt }: Adopter): ProbeOf => ({ name, probe: adopt.probe });

interface Candidate {
  readonly text: string;
  readonly plan: ServicePlan;
  readonly readiness: Readiness | undefined;
}

/**
 * Of the configs whose plan only writes latches, the first with the fewest failed checks: credentials that can read the status may
 * still lack the rights for a repair. If there is no such config, the first with which the most members answer.
 */
async function bestOf(
  { plan, readiness }: Adopting,
  { adopt }: Adopter,
  texts: readonly string[],
): Promise<Refused | Candidate> {
  const failures = (one: Candidate): number => failuresIn(one.readiness).length;
  const answers = (one: Refused | Candidate): number => "kind" in one ? 0 : answersIn(one.plan.seen);
  let likeliest: Refused | Candidate | undefined;
  let best: Candidate | undefined;
  for (const text of texts) {
    const planned = await planWithRetries(plan, adopt, text);
    const one = "kind" in planned
      ? planned
      : { text, plan: planned, readiness: await readiness(text, planned.seen) };
    if (likeliest === undefined || answers(one) > answers(likeliest)) likeliest = one;
    if ("kind" in one || !onlyLatches(one.plan)) continue;
    if (best === undefined || failures(one) < failures(best)) best = one;
    if (failures(best) === 0) break;
  }
  const chosen = best ?? likeliest;
  if (chosen === undefined) throw new RangeError("Cannot choose among no configs");
  return chosen;
}
