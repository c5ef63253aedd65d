/**
 * Finds out whether a controller has `controller.quorum.auto.join.enable`. With it, an observer adds itself to the voters within
 * two seconds (KAFKA-19850), and first removes any voter that has its node id. docs/design/services.md has the safety
 * argument.
 *
 * @module
 */
import { type AdviceText, advise, type NodeFacts, type Notice, type Settings } from "quorate";
import { detailsOf } from "../details.ts";
import { AUTO_JOIN } from "../wire/requests.ts";

export const AUTO_JOIN_OFF: Settings = { [AUTO_JOIN]: "false" };
export const DISABLE_AUTO_JOIN: AdviceText = advise({
  set: `${AUTO_JOIN}=false there`,
  which: "needs a restart",
});

/** A variable, or a value from a config provider, counts as true. */
export const hasAutoJoin = (settings: Settings | undefined): boolean =>
  (settings?.[AUTO_JOIN] ?? "false").toLowerCase() !== "false";

/** Whether the command line enables auto-join, so that no edit of the file can turn it off. */
export const isAutoJoinForced = (facts: NodeFacts | undefined): boolean =>
  hasAutoJoin(detailsOf(facts).votingOverrides);

/** Whether the controller runs with auto-join, or would have it after a restart. */
export function mayAutoJoin(facts: NodeFacts | undefined): boolean {
  const { runsWithAutoJoin = false, votingOverrides } = detailsOf(facts);
  return runsWithAutoJoin || hasAutoJoin({ ...facts?.settings, ...votingOverrides });
}

/** The setting for the properties of a node that joins. */
export const withoutAutoJoin = (facts: NodeFacts | undefined): Settings =>
  hasAutoJoin(facts?.settings) ? AUTO_JOIN_OFF : {};

/** The warning about a latched voter that still has auto-join. `nextStart`: the settings of its file and its command line. */
export function autoJoinNotices(nextStart: Settings, isRunningWithIt: boolean): readonly Notice[] {
  const notice = { code: "setting", certainty: "proven", effect: { does: "restarts" } } as const;
  const harm = "it would make itself a voter again if it returns after its replacement";
  if (hasAutoJoin(nextStart)) {
    const text = `the controller starts with ${AUTO_JOIN}, so ${harm}. ` +
      "Set it to false in the properties file, or in the tool that generates that file, and restart the controller";
    return [{ ...notice, text }];
  }
  const text = `the controller runs with ${AUTO_JOIN} until its next restart. After a network fault, ${harm}`;
  return isRunningWithIt ? [{ ...notice, text, minor: true }] : [];
}
