/**
 * Completes the flags of `recover` and `restore`: it asks whether the old cluster's silent hosts are gone for good, or
 * whether the new cluster is a test. Only the operator can know that, so there is no default (docs/design/copies.md).
 * The answer adds no permission: it is the same as `--gone` with each address, and the same tests follow.
 *
 * @module
 */
import { snapshotHosts } from "../manager/former_hosts/old_cluster.ts";
import { inStateOfGoneHosts } from "../manager/former_hosts/gone_hosts.ts";
import { SuccessionOfCluster } from "../manager/former_hosts/succession.ts";
import { addressOf, type OldHost, type UnlistedCluster } from "../model/history/old_cluster.ts";
import type { Target } from "../model/facts/observation.ts";
import { goneFlagsText, goneOrTestLines } from "../report/succession_text.ts";
import { type Cli, EXIT, Exit, type GlobalFlags, say } from "./cli.ts";

const TRIES = 3;

/** By flag: the refusal, if the snapshot needs that flag. */
export interface MissingFlags {
  readonly identity?: string;
  readonly foreign?: string | undefined;
}

interface Completed {
  /** Judges as if the operator's answer had been given as flags. */
  readonly succession: SuccessionOfCluster;
  /** One sentence for each flag that is still missing. The command is refused unless this is empty. */
  readonly missing: readonly string[];
}

/** `typed` has the flags of the command line. Throws an {@linkcode Exit} if the operator gives no answer. */
export async function completeFlags(
  cli: Cli,
  flags: GlobalFlags,
  typed: SuccessionOfCluster,
  { identity, foreign }: MissingFlags,
  mayAsk: boolean,
): Promise<Completed> {
  const { snapshot } = typed.attempt;
  const missing = [identity, foreign].filter((text) => text !== undefined);
  const silent = mayAsk || missing.length > 0 ? await typed.silentCluster() : undefined;
  if (silent === undefined) return { succession: typed, missing };

  // The question names the snapshot's hosts, so either answer also stands for `--foreign`.
  const isAboutSnapshot = silent.hosts.some((host) => snapshotHosts(snapshot).includes(addressOf(host)));
  const isAnswerEnough = identity === undefined && (foreign === undefined || isAboutSnapshot) &&
    (await typed.firstCheck()).state !== "held";
  if (!mayAsk || !isAnswerEnough) {
    return { succession: typed, missing: missing.length === 0 ? [] : [...missing, goneFlagsText(silent)] };
  }
  const gone = askGoneOrTest(cli, flags, typed.attempt.run.target, silent);
  if (gone.length === 0) return { succession: typed, missing: [] };
  const run = inStateOfGoneHosts(typed.attempt.run, gone);
  return {
    succession: new SuccessionOfCluster(run, run.origin ?? typed.attempt.origin, { gone, snapshot }),
    missing: [],
  };
}

/** Returns the addresses to give up, which are none for a test. */
function askGoneOrTest(
  cli: Cli,
  flags: GlobalFlags,
  target: Target,
  cluster: UnlistedCluster,
): readonly string[] {
  const { hosts, otherConfig } = cluster;
  say(cli, flags, goneOrTestLines(target, cluster));
  const ifGone = otherConfig === undefined ? "If they are gone for good, type their addresses. " : "";
  const question = `${ifGone}If this is a test, type test (Enter: change nothing):`;
  for (let tries = 0; tries < TRIES; tries++) {
    const typed = cli.ask?.(tries === 0 ? question : `That was no complete answer. ${question}`)?.trim();
    if (!typed || /^no?$/i.test(typed)) break;
    if (typed === "test") return [];
    if (otherConfig === undefined && namesExactly(typed.split(/[\s,]+/), hosts)) return hosts.map(addressOf);
  }
  throw new Exit(EXIT.failed, "not confirmed, nothing was changed");
}

const namesExactly = (words: readonly string[], hosts: readonly OldHost[]): boolean =>
  hosts.every(({ addresses }) => addresses.some((address) => words.includes(address))) &&
  words.every((word) => hosts.some(({ addresses }) => addresses.includes(word)));
