/** Advice for work by hand states the conditions under which that work is safe (src/model/advice/manual_work.ts). */
import assert from "node:assert/strict";
import { withStepTexts } from "./advice_steps.ts";
import { files } from "./imports.ts";

/**
 * For each kind of manual work: a pattern for advice that asks for it, and a pattern for the safety condition
 * that must be nearby.
 */
const WORK: Readonly<Record<string, readonly [asks: RegExp, safeIf: RegExp]>> = {
  "changes a member list": [
    /same list|(change|add|remove)s? (the|that|this) (members?|list|monitor|server|voter|controller)\b[^.;]* by hand|(list|members)[^.;]* to be (changed|finished) by hand/i,
    /CHANGING_MEMBERS|do not give|short outage|one server at a time|follow the same leader/,
  ],
  "restarts a working member": [
    /\brestart (the members|the servers|them|that (controller|server|member|monitor)|each(?! client)|all)\b/i,
    /oneAtATime|ONE_AT_A_TIME|outage|clients can wait|Before each restart/,
  ],
  "starts a member that Quorate has not identified": [
    /(?<!stop or )\bstart (that|this) (member|server)\b|\bstart (the member|ZooKeeper) on (each|\$\{node\} with)/,
    /ONLY_ON_OWN_DATA|has the steps under|only if no other node can have/,
  ],
};

/** The number of lines before and after a match that count as part of the same advice. */
const NEAR = 6;

function unsafeIn(source: string): readonly string[] {
  const lines = withStepTexts(source).split("\n").map((line) =>
    /^\s*(\/?\*|\/\/|import |title:)/.test(line) ? "" : line
  );
  return lines.flatMap((line, at) =>
    Object.entries(WORK).flatMap(([work, [asks, safeIf]]) =>
      asks.test(line) && !safeIf.test(lines.slice(Math.max(0, at - NEAR), at + NEAR + 1).join("\n"))
        ? [`${at + 1}: ${work}`]
        : []
    )
  );
}

Deno.test("the check of manual advice detects advice that lacks its condition", () => {
  for (
    const advice of [
      "give all members the same list",
      "change the members of this ensemble by hand",
      "delete that line, and restart that controller",
      "start ZooKeeper on each server that is not serving",
    ]
  ) assert.equal(unsafeIn(`unblock: "${advice}"`).length, 1, advice);
  assert.equal(unsafeIn('advise({ restart: "that controller" })').length, 1);
  assert.deepEqual(unsafeIn("unblock: `restart that controller: ${oneAtATime()}`"), []);
});

Deno.test("all advice for work by hand states its condition", () => {
  const advising = files.filter((file) => !/^src\/(sim|cli\/help)\/|manual_work/.test(file));
  assert.deepEqual(
    advising.flatMap((file) =>
      unsafeIn(Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url))).map((one) =>
        `${file}:${one}`
      )
    ),
    [],
  );
});
