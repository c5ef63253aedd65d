/** A small service for tests of the engine: its steps' commands are words that a fake node understands. */
import {
  all,
  any,
  anyVoter,
  caughtUp,
  type Change,
  effect,
  fenced,
  healthy,
  type HostNode,
  leader,
  learner,
  member,
  memberId,
  movesLeaderFrom,
  node,
  not,
  recorded,
  removes,
  run,
  running,
  type Service,
  setsAside,
  settled,
  sh,
  starts,
  type Step,
  step,
  type StepContext,
  voter,
  wait,
} from "../../mod.ts";

const start = (host: HostNode) =>
  step(`start:${host.name}`, run(sh`start ${host.name}`), {
    on: node(host),
    effect: starts(host, "itself"),
    unless: running(host),
  });
const leave = (candidate: { readonly id: string }, from: HostNode | undefined): readonly Step[] => [
  step("hand-over", run(sh`hand-over ${candidate.id}`), {
    on: anyVoter({ not: candidate.id }),
    effect: movesLeaderFrom(candidate),
    onlyIf: leader(member(candidate.id)),
    verify: not(leader(member(candidate.id))),
  }),
  step("remove", run(sh`remove ${candidate.id}`), {
    on: anyVoter({ not: candidate.id }),
    effect: removes(candidate),
    onlyIf: recorded(member(candidate.id)),
    verify: not(recorded(member(candidate.id))),
    retry: { forMs: 30_000, everyMs: 300, when: "not yet" },
  }),
  ...(from === undefined ? [] : putAway(from, candidate.id)),
];
const putAway = (host: HostNode, whose: string): readonly Step[] => [
  step(`fence:${host.name}`, run(sh`fence ${host.name}`), {
    on: node(host),
    effect: effect("fences", host),
    unless: fenced(host),
  }),
  step(`set-aside:${host.name}`, run(sh`set-aside ${host.name}`), {
    on: node(host),
    effect: setsAside(host, whose),
    idempotent: true,
  }),
];
const join = (host: HostNode, joinTimeoutMs: number): readonly Step[] => [
  step(`stage:${host.name}`, run(sh`stage ${host.name}`), {
    on: node(host),
    effect: effect("unfences", host),
    unless: running(host),
  }),
  step(`register:${host.name}`, run(sh`register ${host.name}`), {
    on: anyVoter(),
    effect: effect("registersLearner", host),
    unless: recorded(host),
    retry: { forMs: 30_000, everyMs: 300, when: "not yet" },
    undo: {
      command: sh`remove ${memberId({ node: host.name })}`,
      if: all(recorded(host), learner(host)),
      effect: { does: "nothing" },
    },
  }),
  start(host),
  step(`wait-in-sync:${host.name}`, wait(any(caughtUp(host), all(voter(host), healthy(host)))), {
    timeoutMs: joinTimeoutMs,
  }),
  step(`promote:${host.name}`, run(sh`promote ${memberId({ node: host.name })}`), {
    on: anyVoter(),
    effect: effect("promotes", host),
    unless: voter(host),
    retry: { forMs: 30_000, everyMs: 300 },
  }),
];

function stepsOf(change: Change, { seen, joinTimeoutMs }: StepContext): readonly Step[] {
  const rest = (not_?: string) => seen.members.filter((m) => m.health === "healthy" && m.id !== not_);
  switch (change.case) {
    case "add":
      return [...join(change.node, joinTimeoutMs), step("wait", wait(settled([change.node], rest())))];
    case "remove":
      return [...leave(change.member, change.node), step("wait", wait(settled([], rest(change.member.id))))];
    case "replace": {
      // An unreachable old node is not fenced now. It is retired when it becomes reachable.
      const old = seen.nodes[change.oldNode?.name ?? ""]?.reached ? change.oldNode : undefined;
      const [come, go] = [join(change.node, joinTimeoutMs), leave(change.member, old)];
      return change.dead ? [...go, ...come] : [...come, ...go];
    }
    case "repairCrashed":
      return [start(change.node), step("wait", wait(settled([change.node], rest())))];
    case "repairConfig":
      return [step("restart", run(sh`restart ${change.node.name}`), {
        on: node(change.node),
        effect: effect("restarts", change.node),
        idempotent: true,
      })];
    case "retire":
      return putAway(change.node, change.staleId ?? "none");
    case "restart":
      return [...change.nodes.map(start), step("wait", wait({ ask: "quorum" }))];
    default:
      return [];
  }
}

export const fakeService: Service = {
  survey: undefined,
  cannotRestore: undefined,
  plugin: "fake",
  name: "kv",
  unit: "kv.service",
  dataDir: "/var/lib/kv",
  process: "kv",
  programs: [],
  shell: "",
  check: () => "",
  read: () => ({
    view: undefined,
    disk: "unknown",
    dataPath: undefined,
    settings: undefined,
    installed: undefined,
    notices: [],
  }),
  askPeers: () => "",
  readPeers: () => ({}),
  claims: (member, node) => member.peerUrls.includes(`http://${node.address}:2380`),
  caughtUp: (learner) => learner.local,
  drift: () => ({ settings: {} }),
  forbids: () => undefined,
  derived: () => undefined,
  lateShell: () => "",
  probeShell: () => undefined,
  steps: stepsOf,
};
