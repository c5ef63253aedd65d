/** The end states that are right although the twin has another. No exception lets a waiting setting or version through. */
import { type EndState, Play } from "./play.ts";
import { joining, leaving, type Story } from "./story.ts";

export interface Twins {
  readonly story: Story;
  readonly twin: Play;
  readonly edited: Play;
}

/** By name: the end state that an exception permits, or undefined if the story does not meet its condition. */
export const exceptions: Readonly<Record<string, (twins: Twins) => Promise<EndState | undefined>>> = {
  "only the peers' values": ({ twin }) => Promise.resolve(twin.endState()),
  "a cure": async (twins) => isCure(twins) ? await withEditedMembers(twins) : undefined,
  "a forgotten repair": async (twins) => isForgotten(twins) ? await withEditedMembers(twins) : undefined,
  "a swapped spare": withSwappedSpare,
  "a dropped spare": withDroppedSpare,
};

/**
 * For a key that a waiting edit changes, a joiner without its own file gets its peers' value. In the twin it may get the
 * default, because that config does not name the key.
 */
export function withValuesOfPeers(story: Story, expected: EndState, found: EndState): EndState {
  const hasOwnFile = (node: string): boolean =>
    story.members.includes(node) &&
    !story.faults.some((fault) => fault.node === node && fault.is.startsWith("reinstalled"));
  const keys = story.edits.flatMap((edit) => edit.do === "set" ? [edit.name, `${edit.name} on disk`] : []);
  return Object.fromEntries(
    Object.entries(expected).map(([node, state]) => {
      const ofPeers = Object.entries(hasOwnFile(node) ? {} : found[node] ?? {}).filter(([key, value]) =>
        keys.includes(key) && Object.values(expected).some((peer) => peer[key] === value)
      );
      return [node, { ...state, ...Object.fromEntries(ofPeers) }];
    }),
  );
}

/**
 * An edit that takes out a member which cannot be repaired may be the operator's cure. It passes the holds that no repair
 * waits for, unless the state directory has seen the edit while that member was healthy.
 */
function isCure({ story: { hold, edits }, twin, edited }: Twins): boolean {
  if (hold.by === "allow" || hold.by === "S10") return false;
  const [before, after] = [twin.endState(), edited.endState()];
  const hasCured = leaving(edits).some((node) => {
    const found = edited.neverSeenHealthy.get(node);
    const isBeyondRepair = found === "unreachable" ||
      (found === "stopped" && before[node]?.member !== "voter");
    return isBeyondRepair && after[node] === undefined;
  });
  return hasCured && joining(edits).every((node) => after[node]?.member === "voter");
}

/**
 * A known limit: a repair may remove its member first. A reinstalled host has no latch, and a wiped one loses it right
 * before it joins under a new id. If that run is killed and its state directory is lost, the nodes look as after a
 * removal for good, and only the config can show that the member should return.
 */
const isForgotten = ({ story, edited }: Twins): boolean =>
  leaving(story.edits).some((node) => edited.forgotten.has(node));

/** The twin's end state, in which the nodes that the edit moves, and the spare, are as after that part of the edit alone. */
async function withEditedMembers({ story, twin }: Twins): Promise<EndState> {
  const edits = story.edits.filter((edit) => edit.do !== "set" && edit.do !== "upgrade");
  const moved = (await new Play(story, edits).play()).endState();
  return withNodesOf(moved, [...leaving(edits), ...joining(edits), story.spare], twin.endState());
}

/**
 * A known limit: no node records `spares:`, so an edit of it applies at once. After a swap, the former spare can replace only
 * the member that it was swapped with.
 */
async function withSwappedSpare({ story, edited }: Twins): Promise<EndState | undefined> {
  const [swapped] = leaving(story.edits.filter((edit) => edit.do === "swap"));
  if (swapped === undefined) return undefined;
  const isSpareUsed = edited.endState()[story.spare ?? ""] !== undefined;
  return isSpareUsed ? await withSpareOnlyFor(story, swapped) : await withoutSpare(story);
}

/**
 * The same limit: a member that a spare has replaced serves as a spare only while `members:` lists it. Otherwise neither
 * the config nor the member list has that host, and nothing distinguishes it from a host that was retired for good.
 */
async function withDroppedSpare({ story, twin, edited }: Twins): Promise<EndState | undefined> {
  const dropped = leaving(story.edits.filter((edit) => edit.do !== "swap")).find((node) =>
    edited.changes.includes(`replace ${node}→${story.spare}`) &&
    twin.changes.some((change) => change.endsWith(`→${node}`))
  );
  return dropped === undefined ? undefined : await withSpareOnlyFor(story, dropped);
}

const withoutSpare = async ({ spare: _, ...story }: Story): Promise<EndState> =>
  (await new Play(story, []).play()).endState();

/** The end state without the edit, if the spare could replace only this member. */
async function withSpareOnlyFor(story: Story, member: string): Promise<EndState> {
  const faults = story.faults.filter(({ node }) => node === member);
  const replaced = (await new Play({ ...story, faults }, []).play()).endState();
  return withNodesOf(replaced, [member, story.spare], await withoutSpare(story));
}

/** `state`, with these nodes as they are in `source`. */
const withNodesOf = (source: EndState, nodes: readonly (string | undefined)[], state: EndState): EndState =>
  Object.fromEntries([
    ...Object.entries(state).filter(([node]) => !nodes.includes(node)),
    ...Object.entries(source).filter(([node]) => nodes.includes(node)),
  ]);
