/**
 * What an upgrade leaves on a node if its run ended early. It is put in order while the member runs on.
 *
 * @module
 */
import { given, type HostNode, type Member, type NodeFacts, type Observation } from "quorate";
import type { Context } from "../context.ts";
import { takeBack } from "./cancel.ts";
import { clean, isLike, works } from "./steps.ts";
import { detailsOf } from "../details.ts";

/** The key of a drift that asks to put in order what an upgrade has left. */
export const FORMER = "former";
const [BACK, WORKS, CLEAN] = ["is what runs", "is not needed by this member", "is not needed"];

/**
 * `{ [FORMER]: … }` if there is something to put in order on the node of this healthy member.
 *
 * If another program is installed than the one that runs, its next crash would start it unwatched. An upgrade that can go on is
 * found before this (`findBegunUpgrade`); any other one begins anew when it may.
 */
export function leftover(
  { details, installed }: Pick<NodeFacts, "details" | "installed">,
  { node, version, health }: Member,
  seen: Observation,
): Readonly<Record<string, string>> {
  const { former, age } = detailsOf({ details });
  if (former === undefined || installed === undefined || version === undefined || health !== "healthy") {
    return {};
  }
  if (installed !== version) return former === version ? { [FORMER]: BACK } : {};
  if (age !== undefined) return { [FORMER]: WORKS };
  const isOver = seen.members.every((m) =>
    m.health === "healthy" && m.version !== undefined &&
    (m.node === node || !isLike(m.version, former, version))
  );
  return isOver ? { [FORMER]: CLEAN } : {};
}

/** The steps for what {@linkcode leftover} has found. */
export function removeLeftovers(node: HostNode, context: Context, what: string | undefined) {
  const { installed } = context.seen.nodes[node.name] ?? {};
  switch (what) {
    case BACK:
      return takeBack(node, context);
    case WORKS:
      return given(installed, (version) => [works(node, version, context)]);
    case CLEAN:
      return [clean(node, context)];
    default:
      return [];
  }
}
