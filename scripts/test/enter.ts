/**
 * Enters a result that the runner did not see into the record, where it is marked as entered:
 *
 * `deno run -A scripts/test/enter.ts campaign COMMIT SECONDS scenarios=300 "faults found=11"`
 *
 * `campaign` is a summary of `deno task explore`, and `default` is a default run that passed on another machine.
 *
 * @module
 */
import { saveResults } from "../docs/proof.ts";
import { CAMPAIGN, DEFAULT_RUN, isCampaign, TestRecord } from "./record.ts";

function refuse(why: string): never {
  console.error(`${why}\nUsage: enter.ts ${CAMPAIGN}[/SERVICE]|${DEFAULT_RUN} COMMIT SECONDS [NOUN=COUNT…]`);
  Deno.exit(64);
}

const record = new TestRecord();
const [name = "", revision = "", seconds = "", ...pairs] = Deno.args;
if (!isCampaign(name) && name !== DEFAULT_RUN) {
  refuse(`"${name}" cannot be entered. \`deno task test --long\` records the tests.`);
}
const commit = record.commitOf(revision) ?? refuse(`"${revision}" is not a commit of this repository.`);
if (!/^\d+$/.test(seconds)) refuse(`"${seconds}" is not a number of seconds.`);
const figures = Object.fromEntries(pairs.map((pair) => {
  const [, noun = "", count] = /^(.+)=(\d+)$/.exec(pair) ?? refuse(`"${pair}" is not NOUN=COUNT.`);
  return [noun, Number(count)];
}));
record.add(name, {
  passed: { commit, date: new Date().toISOString(), seconds: Number(seconds), figures, source: "entered" },
});
await saveResults(record);
