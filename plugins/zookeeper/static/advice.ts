/**
 * Advice for a static ensemble whose servers cannot be restarted one at a time. Each text names a step that the rules accept
 * in that state.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  adviseOn,
  type Member,
  type Observation,
  type Precondition,
  quorumOf,
  type Refusal,
  type Remedy,
  voters,
} from "quorate";
import { inShell, withConf, WORDS } from "../manual_advice.ts";
import { detailsOf } from "../details.ts";
import { serverLine, type ZooKeeperOptions } from "../options.ts";
import { ALLOW_PAUSE, isLost, restartsByHand } from "../restart_advice.ts";
import { wordsByFlag } from "../settings/drift.ts";
import { ignoresItsWords } from "./conf_word.ts";
import { hasTheList, idsIn, knownLists, runningLists, shareQuorum, withholdsList } from "./server_list.ts";

type Instruction = Pick<Refusal, "unblock" | "effect">;
type Advice =
  & Instruction
  & ({ readonly remedies: readonly [Remedy] } | { readonly preconditions: readonly [Precondition] });

const CONF_WHILE_DIVERGED = advise({
  note:
    "a server reports its list only if it allows `conf`, but a restart for that setting causes an election, which the diverged server could win",
});

export const hostLabel = (member: Member): string => member.node ?? `the host of server ${member.id}`;

/** Extends a refusal with the hint that `options.allowPause` would lift it. */
export const orPause = (refusal: Refusal): Refusal => ({
  ...refusal,
  evidence: `${refusal.evidence}, and options.allowPause is not set`,
  unblock: advise(ALLOW_PAUSE, "alternatively", refusal.unblock),
  firstStep: ALLOW_PAUSE,
  remedies: [{ do: "set", key: "options.allowPause", value: true }],
});

/**
 * The manual procedure for lost hosts that no single list change can exclude. It is safe because the serving
 * servers have every acknowledged write, and all of them stop before the first one starts with the new list.
 */
export function shrinkByHand(options: ZooKeeperOptions, seen: Observation): AdviceText {
  const healthy = voters(seen).filter((m) => m.health === "healthy");
  const ids = [
    ...Object.values(seen.nodes).map((f) => detailsOf(f).highest ?? 0),
    ...seen.members.map((m) => m.id),
  ];
  // `seen` may be the forecast of `withConfAllowed`, in which a server that rejects the word has a running list.
  const lacksConf = healthy.map((member) => detailsOf(seen.nodes[member.node ?? ""]))
    .some(({ running, rejectsConf }) => running === undefined || rejectsConf);
  const conf = lacksConf && advise({ write: [`${WORDS}=${wordsWithConf(options, seen)}`, "it"] });
  const record = [seen.clusterId, Math.max(...ids.map(Number)), ...healthy.map((m) => serverLine(m, options))]
    .join(" ");
  const hosts = healthy.map(hostLabel).join(", ");
  return advise(
    { keep: ["the lost hosts", "powered off"] },
    { note: "the list has to be changed by hand during a short outage" },
    { run: `quorate maintain ${seen.service} --pause --for 2h --reason servers` },
    "and",
    { stop: "ZooKeeper", on: `all of ${hosts}` },
    { set: "only these servers as voters", in: "each zoo.cfg" },
    ",",
    conf,
    "and",
    { start: "them" },
    "then",
    inShell(`set /quorate "${record}"`),
    "then",
    { removeMember: "the lost nodes" },
    "and",
    { run: `quorate maintain ${seen.service} --resume` },
  );
}

/**
 * The advice if the rebuild of a diverged member is refused. S27 refuses all restarts and joins meanwhile, so
 * Quorate cannot finish an interrupted list change. An operator can finish it, if the recorded list has a
 * quorum without that member. The diverged member is stopped first, so that no server copies its data.
 */
export function finishByHand(
  options: ZooKeeperOptions,
  seen: Observation,
  member: Member,
): AdviceText | undefined {
  const allVoters = voters(seen);
  const healthy = allVoters.filter((m) => m.health === "healthy");
  // An unknown list may share no quorum with the recorded one.
  const isAccountedFor = (member: Member): boolean => {
    const facts = seen.nodes[member.node ?? ""];
    return facts?.reached === true &&
      (member.diverged === true || knownLists(seen).has(member.id) ||
        (facts.process === "no" && hasTheList(seen, member) === "yes"));
  };
  const recorded = new Set(allVoters.map((m) => m.id));
  const outdated = healthy.filter((m) => hasTheList(seen, m) !== "yes");
  if (!member.diverged || outdated.length === 0) return undefined;
  const hasQuorumWithoutIt = quorumOf(allVoters.length, healthy.length).margin >= 0;
  const listsOverlap = runningLists(seen).every((list) => shareQuorum(new Set(idsIn(list)), recorded));
  if (!hasQuorumWithoutIt || !listsOverlap) return undefined;
  const unknown = allVoters.filter((m) => !isAccountedFor(m)).map(hostLabel).join(", ");
  if (unknown !== "") {
    return advise(
      { note: `the list of servers on ${unknown} must be known first` },
      { reach: "each of these hosts" },
      "and",
      { again: true },
      CONF_WHILE_DIVERGED,
    );
  }
  const diverged = allVoters.filter((m) => m.diverged).map(hostLabel).join(", ");
  const hosts = outdated.map(hostLabel).join(", ");
  const lines = allVoters.map((m) => `\`${serverLine(m, options)}\``).join(", ");
  return advise(
    { if: "another server is down and still has its data", bringBack: "it" },
    "otherwise",
    { note: "the interrupted change of the list has to be finished by hand, during a short outage" },
    { run: `quorate maintain ${seen.service} --pause --for 2h --reason servers` },
    { stopAndDisable: "ZooKeeper", on: diverged },
    adviseOn(hosts, advise({ set: `exactly these voters in zoo.cfg, each on a line of its own: ${lines}` })),
    { if: "a server has 0.0.0.0 as its own address", use: "that address in its own line" },
    { restart: `ZooKeeper on ${hosts}, in any order` },
    "and",
    { keep: ["it", "stopped"], on: diverged },
    { once: "the ensemble serves again", run: `quorate maintain ${seen.service} --resume` },
    "and",
    { again: true },
  );
}

/**
 * The advice for finding out which list a lost server had. The latches prove that, but they identify the
 * server by its node (`hasTheList`).
 */
export function toLearnItsList(options: ZooKeeperOptions, member: Member, seen: Observation): AdviceText {
  const latched = Object.values(seen.nodes).flatMap(({ latch }) =>
    typeof latch === "string" ? [] : latch.voters
  );
  const dropped = [...new Set(latched)].filter((name) => !(name in seen.nodes));
  if (member.node === undefined && dropped.length > 0) {
    return advise(
      { listNonMember: `${dropped.join(", ")} again`, with: "the old address" },
      ".",
      { note: "the host need not exist" },
    );
  }
  const makeReachable = advise({ reach: hostLabel(member) });
  if (!isLost(seen, member)) return makeReachable;
  return advise(makeReachable, { if: "it is gone for good", do: shrinkByHand(options, seen) });
}

/** The advice for a server that cannot be fenced because the list of `silent` is unknown. */
export function toSpare(options: ZooKeeperOptions, seen: Observation, silent: Member): Instruction {
  if (seen.nodes[silent.node ?? ""]?.reached !== true) {
    return { unblock: toLearnItsList(options, silent, seen) };
  }
  if (!withholdsList(seen, silent)) {
    return {
      unblock: advise({ once: `\`quorate status\` shows no problem on ${hostLabel(silent)}`, again: true }),
    };
  }
  if (!voters(seen).some((m) => m.diverged)) return confByHand(options, seen);
  // A manual list change is not safe either, because an unknown list may share no quorum with the new list.
  return {
    unblock: advise(
      { note: `the list of servers on ${hostLabel(silent)} must be known first` },
      CONF_WHILE_DIVERGED,
    ),
  };
}

/** The whitelist of ZooKeeper's four-letter commands that the voters have now, plus `conf`. */
const wordsWithConf = (options: ZooKeeperOptions, seen: Observation): string =>
  withConf(
    voters(seen).map((voter) => seen.nodes[voter.node ?? ""]?.settings?.[WORDS] ?? wordsByFlag(options)),
  );

/**
 * The advice for allowing `conf` by hand. It also works after a list change, when a leader without `conf` may
 * report an old list that blocks Quorate's own restarts.
 */
export const confByHand = (options: ZooKeeperOptions, seen: Observation): Instruction => ({
  unblock: advise({
    write: [`${WORDS}=${wordsWithConf(options, seen)}`, options.config],
    on: "each server",
    which: "needs a restart",
  }),
  effect: restartsByHand(),
});

/** The advice for a server that does not answer `conf`, where Quorate does not allow the word itself (`conf_word.ts`). */
export function allowConf(options: ZooKeeperOptions, seen: Observation, silent: Member): Advice {
  const facts = seen.nodes[silent.node ?? ""];
  const preconditions = [{
    kind: "hostSetting",
    setting: WORDS,
    value: wordsWithConf(options, seen),
  }] as const;
  if (!detailsOf(facts).rejectsConf) {
    const unblock = advise(
      { note: "the word is not rejected" },
      ":",
      { check: "the load", on: hostLabel(silent) },
      { note: "the next run asks again" },
    );
    return { unblock, preconditions: [{ kind: "serviceWorks", node: silent.node }] };
  }
  if (voters(seen).some(({ node = "" }) => ignoresItsWords(seen.nodes[node]))) {
    const unblock = advise({
      note: `the file ${options.config} allows the word, but takes effect only with a restart`,
    });
    return { unblock, effect: restartsByHand(), preconditions };
  }
  if (options.configureMembers || voters(seen).length === 1) {
    return { ...confByHand(options, seen), preconditions };
  }
  return {
    unblock: advise(
      { set: "options.configureMembers: true" },
      "and",
      { run: "quorate apply" },
      ".",
      { note: "Quorate then allows the word, and restarts the servers one at a time" },
      { if: "another tool writes zoo.cfg", add: ["conf", `${WORDS} there instead`] },
    ),
    remedies: [{ do: "set", key: "options.configureMembers", value: true }],
  };
}
