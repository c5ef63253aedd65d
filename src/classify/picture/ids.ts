/**
 * The row about ids: a member's directories, its settings and its entry in the member list name one member.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise, adviseAll, adviseOn } from "../../model/advice/advise.ts";
import { conditionOf } from "../../model/facts/member_process.ts";
import type { NodeFacts, StatedId } from "../../model/facts/node.ts";
import type { FactCheck } from "./rows.ts";

/** A member that serves has proven its id, and a node without data that was never started has none yet. */
export const oneIdOnEachNode: FactCheck = ({ seen }, nodes) => {
  const found = nodes.flatMap((facts) => {
    const { view, data, intent, statedIds = [] } = facts;
    const isUnused = data.state === "empty" && conditionOf(facts) === "stopped";
    if (view?.local === "yes" || isUnused || typeof intent === "object") return [];
    const stated = [...Map.groupBy(statedIds, ({ of }) => of).values()].find(differ);
    return stated === undefined ? [] : [{ facts, stated }];
  });
  if (found.length === 0) return [];
  const byAdvice = Map.groupBy(found, ({ facts, stated }) => adviceFor(facts, stated));
  const namesOf = (same: readonly Mismatch[]): readonly string[] => same.map(({ facts }) => facts.node);
  return [{
    nodes: namesOf(found),
    evidence: [...Map.groupBy(found, ({ stated }) => placesOf(stated)).values()].map(evidenceOf).join("; "),
    unblock: advise(
      adviseAll([...byAdvice].map(([advice, same]) => adviseOn(namesOf(same).join(", "), advice))),
      ".",
      seen.state !== "held" && found.some(({ stated }) => stated.every(isEditable)) && MAY_OUTVOTE,
    ),
  }];
};

const MAY_OUTVOTE = advise({
  note:
    "a member without the cluster's data could outvote the others, so it may start only while they have a quorum",
});

const differ = (stated: readonly StatedId[]): boolean => new Set(stated.map(({ id }) => id)).size > 1;
const isEditable = ({ kind }: StatedId): boolean => kind !== "data";
const LIST = new Intl.ListFormat("en-GB");
const placesOf = (stated: readonly StatedId[]): string => LIST.format(stated.map(({ place }) => place));

interface Mismatch {
  readonly facts: NodeFacts;
  readonly stated: readonly StatedId[];
}

/** All these nodes state their ids in the same places. */
function evidenceOf(same: readonly Mismatch[]): string {
  const [{ facts, stated = [] } = {}] = same;
  const what = `${stated[0]?.of} id`;
  if (same.length > 1) {
    const ids = same.map((one) => `${LIST.format(one.stated.map(({ id }) => id))} on ${one.facts.node}`);
    return `the ${what}s in ${placesOf(stated)} differ: ${ids.join("; ")}`;
  }
  const ids = [...Map.groupBy(stated, ({ id }) => id)].map(([id, places]) =>
    `${placesOf(places)} ${places.length === 1 ? "has" : "have"} the ${what} ${id}`
  );
  return `on ${facts?.node}, ${ids.join(", but ")}`;
}

/** Only the data or the identity record can prove an id, and both may be copies. */
function adviceFor({ latch }: NodeFacts, stated: readonly StatedId[]): AdviceText {
  const ofData = stated.filter((one) => !isEditable(one));
  if (differ(ofData)) {
    return advise(
      { decide: "which of these directories the process should use" },
      { note: "no id fits them all" },
      { doNot: ["format", "any of them"] },
    );
  }
  const recorded = stated.find(({ id }) => typeof latch === "object" && id === latch.memberId);
  const proven = ofData[0] ?? recorded;
  const wrong = stated.filter(({ id }) => id !== proven?.id);
  const inAllLists = wrong.some(({ kind }) => kind === "list") &&
    advise({ note: "all members need the same list" }, "but", {
      doNot: ["give", "another id to a member that serves"],
    });
  if (proven === undefined) {
    return advise({ decide: "which id is right" }, "and", { correct: "the other" }, ".", inAllLists);
  }
  const id = ofData.length > 0 ? "the id of the data" : `${proven.id}, the id in the identity record`;
  return advise(
    { findOut: "whether the data is a copy from another host" },
    { if: "it is not", set: `${placesOf(wrong)} to ${id}` },
    ".",
    inAllLists,
  );
}
