/**
 * Adopts an existing cluster. It probes the hosts that the operator has named, reads the member list, probes the other
 * members' hosts, and generates a config whose first plan only writes latches. It changes nothing on any host.
 *
 * @module
 */
import type { Fleet } from "../../model/fleet.ts";
import { type Member, memberText, type Observation } from "../../model/observation.ts";
import type { ServicePlan } from "../../model/plan.ts";
import { otherUnit, stoppedNote } from "./stopped_member.ts";
import { failuresIn, type Readiness } from "../../model/readiness.ts";
import type { ProbeOf } from "../../node/check.ts";
import type { Adopt, Remark, Wishes } from "../../playbook/contract/adopt.ts";
import { problemTexts } from "../readiness/problems.ts";
import type { SshTarget } from "../../ssh/config/settings.ts";
import {
  type Host,
  hostForPlugin,
  needsRoot,
  notSeen,
  type Place,
  type Probed,
  probeHosts,
  type SshLogin,
} from "./probe.ts";
import { shortName } from "./names.ts";
import { checkPeers, type Peers, type Search, withoutQuorum } from "./peers.ts";
import { planWithRetries, readRecord, whyUnread } from "./member_list.ts";
import { candidateConfigs } from "./candidate_configs.ts";
import { versionNotes } from "./versioned_paths.ts";
import { readYaml } from "./yaml.ts";

/** A plugin that can adopt an existing cluster. */
export interface Adopter {
  readonly name: string;
  readonly adopt: Adopt;
}

/** The environment of an adoption, and the candidate plugins. The probes show which plugin applies. */
export interface Adopting {
  readonly plugins: readonly Adopter[];
  fleet(targets: readonly SshTarget[]): Fleet;
  /** Loads a config and checks its service, as `plan` does. Returns the plan, or what is wrong with the config. */
  plan(config: string): Promise<ServicePlan | Refused>;
  /** Checks what emergencies would need with a config that `plan` has accepted. */
  readiness(config: string, seen: Observation): Promise<Readiness | undefined>;
}

/** One `--from`, as typed and as parsed. */
export interface From extends Place {
  readonly text: string;
}

export interface Refused {
  /** `unkeepable`: no config keeps this cluster as it is. `unreached`: a host could not be checked. */
  readonly kind: "unkeepable" | "unreached" | "quorumLost";
  readonly remarks: readonly Remark[];
}

export type Adoption = Refused | {
  readonly kind: "config";
  readonly text: string;
  readonly plan: ServicePlan;
  /** Names of nodes that could not be checked. */
  readonly unseen: readonly string[];
  readonly remarks: readonly Remark[];
};

/** Whether a plan changes only latches and refuses nothing, as the first plan of an adopted cluster must. */
export const onlyLatches = ({ changes, refusals }: ServicePlan): boolean =>
  refusals.length === 0 && changes.every(({ change }) => change.case === "repairConfig" && change.latchOnly);

export async function adopt(outside: Adopting, from: readonly From[], wishes: Wishes): Promise<Adoption> {
  const { login, hosts: probed } = await probeNamedHosts(outside, from);
  const closed = probed.flatMap(notSeen);
  if (closed.length > 0) return { kind: "unreached", remarks: closed };
  const plugin = whichRuns(outside.plugins, probed);
  if ("kind" in plugin) return { kind: "unkeepable", remarks: [plugin] };
  const named = probed.map((host) => hostForPlugin(plugin.name, host));
  const search: Search = { fleet: outside.fleet, plugin, login, port: from[0]?.port, wishes };
  const record = await findRecord(outside, search, from, named);
  if ("kind" in record) return record;
  const { members, known, notes } = record;

  const found = await probeOtherMembers(search, known, members);
  if ("kind" in found) return found;
  const all = members.flatMap((m) => [...known, ...found].find((h) => h.member?.id === m.id) ?? [])
    .toSorted((a, b) => byName.compare(ownName(a), ownName(b)));
  const last = candidateConfigs(plugin, from, login, all, wishes);
  if (last.texts.length === 0) return { kind: "unkeepable", remarks: last.remarks };
  const unseen = all.flatMap((host, i) =>
    host.trouble === undefined ? [] : [{ name: last.names[i] ?? host.name, trouble: host.trouble }]
  );
  const best = await bestOf(outside, plugin, last.texts);
  if ("kind" in best) return best;
  const stopped = all.flatMap((host, i) => host.isStopped ? [last.names[i] ?? host.name] : []);
  const unlike = stopped.flatMap((node) => otherUnit(node, best.plan.seen));
  if (unlike.length > 0) return { kind: "unkeepable", remarks: unlike };
  return {
    kind: "config",
    text: best.text,
    plan: best.plan,
    unseen: unseen.map((u) => u.name),
    remarks: [
      ...notes,
      ...last.remarks,
      ...unseen.map(({ name, trouble }): Remark => ({
        kind: "note",
        what: `${name} was not checked, so its entry is a guess from the member list: ${trouble.detail}`,
        now: `${NAME_IT}. Otherwise ${trouble.unblock}; then see \`quorate plan\``,
      })),
      ...stopped.map(stoppedNote),
      ...identityNotes(best.plan),
      ...advice(best.plan),
      ...versionNotes(readYaml(best.text)),
      ...best.readiness === undefined ? missingPrograms(best.plan) : readinessNotes(best.readiness),
    ],
  };
}

/** The members' addresses may be on a network of the service's own, which SSH does not use. */
const NAME_IT =
  "if SSH reaches that host at another address, run init again with that address as an additional --from HOST";

/** The member list, and the checked hosts that run members. */
interface FoundRecord {
  readonly members: readonly Member[];
  readonly known: readonly Host[];
  readonly notes: readonly Remark[];
}

const NO_PEERS: Peers = { listed: false, running: [], stopped: [], unreached: [] };

/** Reads the member list from the named hosts, or from their peers if they are out. */
async function findRecord(
  outside: Adopting,
  search: Search,
  from: readonly From[],
  named: readonly Host[],
): Promise<FoundRecord | Refused> {
  const { plugin, login, wishes } = search;
  const configsWith = (more: readonly Host[]) =>
    candidateConfigs(plugin, from, login, [...named, ...more], wishes);
  let configs = configsWith([]);
  if (configs.texts.length === 0) {
    // The advice has to name every host that needs the change, and to know whether a member can be restarted.
    const all = configsWith((await checkPeers(search, named)).running);
    return { kind: "unkeepable", remarks: all.texts.length === 0 ? all.remarks : configs.remarks };
  }
  const first = await readRecord(outside, plugin, configs.texts);
  const checked = "seen" in first ? await checkPeers(search, named, first.seen) : NO_PEERS;
  const peers = checked.running;
  if (peers.length > 0) configs = configsWith(peers);
  if (configs.texts.length === 0) return { kind: "unkeepable", remarks: configs.remarks };
  const members = peers.length === 0 ? first : await readRecord(outside, plugin, configs.texts);
  if ("kind" in members) return members.kind === "memberOut" ? withoutQuorum(members.seen, checked) : members;
  const hosts = [...named, ...peers].map((host, i): Host => {
    const member = members.find((m) => m.node === configs.names[i]);
    return member === undefined ? host : { ...host, member };
  });
  const strangers = hosts.slice(0, named.length).filter((h) => h.member === undefined);
  if (strangers.length > 0) {
    return {
      kind: "unkeepable",
      remarks: strangers.map((h) => noMember(h, members)),
    };
  }
  const notes = "seen" in first ? [outNote(first.seen)] : [];
  return { members, known: hosts.filter((h) => h.member !== undefined), notes };
}

const outNote = (seen: Observation): Remark => ({
  kind: "note",
  what: `the other members hold the quorum, so the member list was read from them: ${whyUnread(seen)}`,
  now: "see the service's log there, and restart no other member until this member serves again",
});

const identityNotes = ({ seen }: ServicePlan): readonly Remark[] =>
  (seen.notices ?? []).filter(({ code }) => code === "identity").map(({ text }) => ({
    kind: "note",
    what: text,
    now:
      "before the first apply, check with the service's own client that each member has this cluster's data",
  }));

/** The advisories for the members' versions. */
const advice = ({ seen }: ServicePlan): readonly Remark[] =>
  Object.values(seen.nodes).flatMap((n) => n.notices).filter((n) => n.code === "version").map(({ text }) => ({
    kind: "note",
    what: text,
    now: "this config needs no change; `quorate status` reports the problem until it is fixed",
  }));

const readinessNotes = (readiness: Readiness): readonly Remark[] =>
  problemTexts(readiness).map(({ what, fix }) => ({ kind: "note", what, now: fix }));

/** A repair is refused on a node that lacks a program. This is known also while a member is unhealthy. */
const missingPrograms = ({ seen }: ServicePlan): readonly Remark[] =>
  Object.values(seen.nodes).filter((n) => n.missing.length > 0).map(({ node, missing }) => ({
    kind: "note",
    what: `${node} lacks programs that Quorate needs to repair its member: ${missing.join(", ")}`,
    now: `install them on ${node}`,
  }));

/** Sorts n2 before n10. The member list is ordered by id. */
const byName = new Intl.Collator("en", { numeric: true });
const ownName = ({ asks, member, name }: Host): string =>
  shortName(asks?.hostname?.out) ?? (member?.name || name);

/** Probes the hosts that the operator has named, with sudo unless the login is root. */
async function probeNamedHosts({ fleet, plugins }: Adopting, from: readonly From[]) {
  const probes = plugins.map(probeOf);
  const user = from.find((f) => f.user !== undefined)?.user;
  const asked = from.map((f) => ({ name: f.text, place: f }));
  const login: SshLogin = { user, become: undefined };
  const hosts = await probeHosts(fleet, probes, login, asked);
  if (!hosts.some(needsRoot)) return { login, hosts };
  const sudo: SshLogin = { user, become: "sudo" };
  return { login: sudo, hosts: await probeHosts(fleet, probes, sudo, asked) };
}
const probeOf = ({ name, adopt }: Adopter): ProbeOf => ({ name, probe: adopt.probe });

/** The one plugin whose service runs on these hosts. */
function whichRuns(plugins: readonly Adopter[], hosts: readonly Probed[]): Adopter | Remark {
  const found = plugins.filter(({ name, adopt }) =>
    hosts.some(({ answers }) => adopt.runs(answers.get(name) ?? {}))
  );
  const [one, ...others] = plugins.length === 1 ? plugins : found;
  const where = hosts.map((h) => h.name).join(" and ");
  const names = (those: readonly Adopter[], word: string) => those.map((p) => p.name).join(` ${word} `);
  if (one === undefined) {
    return {
      kind: "stop",
      what: `${where}: no ${names(plugins, "and no")} runs there`,
      now:
        "start the service, or specify a host where it is running: Quorate reads the cluster's setup from a running member",
    };
  }
  return others.length === 0 ? one : {
    kind: "stop",
    what: `${where}: ${names(found, "and")} run there`,
    now: `choose one with --service ${names(found, "or --service")}; each service can have its own config`,
  };
}

const noMember = ({ name }: Host, members: readonly Member[]): Remark => ({
  kind: "stop",
  what: `${name} does not run a member of the first host's cluster, which has ${
    members.map(memberText).join(", ")
  }`,
  now: "take over one cluster at a time; a config can have one service for each cluster",
});

/**
 * Probes the hosts of the other members, at their addresses in the member list. A problem that the operator can fix at
 * once, such as a host key or a login, stops the search. A host that is down still gets an entry. So does one whose
 * member has stopped: it may be unable to start, which is why the operator needs a config.
 */
async function probeOtherMembers(
  { fleet, plugin, login, port, wishes }: Search,
  known: readonly Host[],
  members: readonly Member[],
): Promise<readonly Host[] | Refused> {
  const rest = members.filter((m) => !known.some((h) => h.member?.id === m.id));
  const record = rest.map((member) => ({ name: nameOf(member), asks: undefined, member }));
  const { addresses } = plugin.adopt.read(record, wishes, readYaml);
  const nowhere = rest.filter((_, i) => addresses[i] === undefined);
  if (nowhere.length > 0) {
    return {
      kind: "unkeepable",
      remarks: nowhere.map((m) => ({
        kind: "stop",
        what: `the host of ${nameOf(m)} cannot be found from its peer URL ${m.peerUrls.join(",")}`,
        now: "name its host as well: --from HOST",
      })),
    };
  }
  const asked = rest.map((member, i) => {
    const host = addresses[i] ?? "";
    return { name: `${nameOf(member)} at ${host}`, place: { host, user: undefined, port } };
  });
  const probed = (await probeHosts(fleet, [probeOf(plugin)], login, asked))
    .map((host) => hostForPlugin(plugin.name, host));
  const closed = probed.filter((h) => h.trouble !== undefined && h.trouble.code !== "unreachable");
  if (closed.length > 0) {
    const remarks = closed.flatMap(notSeen).map((r) => ({ ...r, now: `${r.now}; or, ${NAME_IT}` }));
    return { kind: "unreached", remarks };
  }
  return probed.flatMap((host, i) => {
    const member = rest[i];
    const isStopped = host.asks !== undefined && !plugin.adopt.runs(host.asks);
    return member === undefined ? [] : [{ ...host, member, ...isStopped && { isStopped } }];
  });
}

const nameOf = (m: Member): string => `member ${m.name === "" ? m.id : m.name}`;

interface Candidate {
  readonly text: string;
  readonly plan: ServicePlan;
  readonly readiness: Readiness | undefined;
}

/**
 * Of the configs whose plan only writes latches, the first with the fewest failed checks: credentials that can read the status may
 * still lack the rights for a repair. If there is no such config, the likeliest one.
 */
async function bestOf(
  { plan, readiness }: Adopting,
  { adopt }: Adopter,
  texts: readonly string[],
): Promise<Refused | Candidate> {
  const failures = (one: Candidate): number => failuresIn(one.readiness).length;
  let likeliest: Refused | Candidate | undefined, best: Candidate | undefined;
  for (const text of texts) {
    const planned = await planWithRetries(plan, adopt, text);
    const one = "kind" in planned
      ? planned
      : { text, plan: planned, readiness: await readiness(text, planned.seen) };
    likeliest ??= one;
    if ("kind" in one || !onlyLatches(one.plan)) continue;
    if (best === undefined || failures(one) < failures(best)) best = one;
    if (failures(best) === 0) break;
  }
  const chosen = best ?? likeliest;
  if (chosen === undefined) throw new RangeError("Cannot choose among no configs");
  return chosen;
}
