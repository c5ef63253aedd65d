/**
 * What the operator does without Quorate: gives the members their settings, restarts them, and lets one of them lead.
 *
 * @module
 */
import { filled } from "../../fleets/files.ts";
import type { Stage } from "../stage.ts";
import { eventually } from "../witness.ts";
import { subjectOf } from "./subjects.ts";
import type { Given, Values, Way } from "./types.ts";

export function wayOf({ scenario }: Stage, { way }: Pick<Given, "way">): Way {
  const found = subjectOf(scenario.service).ways(scenario.setUp)[way];
  if (found === undefined) throw new RangeError(`This set-up has no way "${way}"`);
  return found;
}

/** The values for one host. */
export const valuesOn = ({ lab }: Stage, host: string, given: readonly Given[]): Values =>
  Object.fromEntries(
    given.flatMap(({ candidate }) => Object.entries(candidate.values))
      .map(([name, value]) => [name, filled(value, host, lab)]),
  );

/** Gives these hosts the settings. It restarts nothing. */
export async function give(stage: Stage, hosts: readonly string[], given: readonly Given[]): Promise<void> {
  for (const [name, some] of Map.groupBy(given, ({ way }) => way)) {
    const way = wayOf(stage, { way: name });
    await Promise.all(
      (way.isStored ? hosts.slice(0, 1) : hosts)
        .map((host) => way.give(stage.cluster, host, valuesOn(stage, host, some))),
    );
  }
  await stage.lab.each(hosts, "systemctl daemon-reload");
  // On a real host these files would be old at the time of a power cut.
  await stage.lab.flush(...hosts);
}

/** Runs a verb of systemctl on these members at once. It first resets the unit's count of starts. */
export async function systemctl(
  { lab, cluster, log }: Stage,
  verb: string,
  hosts: readonly string[],
): Promise<void> {
  log(`operator: ${verb} ${hosts.join(" ")}`);
  await Promise.all(hosts.map((host) => {
    const unit = cluster.unit(host);
    return lab.must(host, `systemctl reset-failed ${unit}; systemctl ${verb} ${unit}`, {
      timeoutMs: 180_000,
    });
  }));
}

/** Waits until these members serve. Returns false after the deadline. */
export const serve = (stage: Stage, hosts: readonly string[]): Promise<boolean> =>
  eventually(async () => {
    const survey = await stage.witness.survey();
    return hosts.every((host) => survey.has(host));
  }, stage.patience(45));

export const leaderOf = ({ witness }: Stage): string | undefined =>
  [...witness.lastSurvey].find(([, { leads }]) => leads)?.[0];

/** Restarts the members one at a time, the leader last. Quorate takes no part, so a failure is one of the harness. */
export async function restartInTurn(stage: Stage): Promise<void> {
  const leader = leaderOf(stage);
  const { voters } = stage.witness;
  for (
    const host of voters.toSorted((first, second) => Number(first === leader) - Number(second === leader))
  ) {
    await systemctl(stage, "restart", [host]);
    if (!await serve(stage, voters)) throw new Error(`${host} does not serve after a restart by hand`);
  }
}

/**
 * Lets a follower of three voters win an election: the other follower misses some writes, and returns only when the leader has
 * stopped.
 */
export async function outrunPeers(
  stage: Stage,
  host: string,
  whileLeading: () => Promise<void>,
): Promise<void> {
  const leader = leaderOf(stage) ?? "";
  const others = stage.witness.voters.filter((voter) => voter !== host && voter !== leader);
  if (others.length !== 1) {
    return void stage.notes.add(`${host} was not made leader: that needs three voters`);
  }
  await systemctl(stage, "stop", others);
  await stage.witness.writesContinue(stage.patience(20));
  await systemctl(stage, "stop", [leader]);
  await systemctl(stage, "start --no-block", others);
  await serve(stage, [host, ...others]);
  await systemctl(stage, "start --no-block", [leader]);
  await whileLeading();
}
