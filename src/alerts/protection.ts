/**
 * Whether an operator would learn of a failure: alerts arrive, and metrics are written.
 *
 * @module
 */
import { dirname } from "node:path";
import type { AdviceText } from "../model/advice/advice_text.ts";
import { advise } from "../model/advice/advise.ts";
import { pathExists } from "../state/path_exists.ts";
import { metricsFailure } from "./metrics_failure.ts";
import { openSentRecord } from "./sent_record.ts";
import {
  broken,
  notConfigured,
  type ProtectionState,
  unknown,
  working,
} from "../model/problems/protection.ts";
import type { Config } from "../config/config.ts";
import { receiversOf } from "../config/receivers.ts";

interface AlertedRun {
  readonly service: { readonly name: string };
  readonly config?: Pick<Config, "metrics" | "alerts">;
}

/** The input of this file's checks. `dir` is the state directory. */
interface Sources {
  readonly dir: string;
}

export async function metricsState({ config }: AlertedRun, { dir }: Sources): Promise<ProtectionState> {
  const textfile = config?.metrics?.textfile;
  if (textfile === undefined) return notConfigured("metrics.textfile is not set");
  const folder = dirname(textfile);
  const failure = await metricsFailure(dir, textfile);
  const unwritten = (evidence: string, unblock: AdviceText): ProtectionState =>
    broken("the metrics cannot be written", [
      {
        subject: textfile,
        rule: "state",
        evidence,
        unblock,
        preconditions: [{ kind: "managerAccess", to: "state" }],
        mayPass: true,
      },
    ]);
  // systemd makes a folder writable for a service only if it exists when the service starts.

  if (!pathExists(folder)) {
    return unwritten(
      `${folder}, the folder of metrics.textfile, does not exist`,
      advise(
        { run: "quorate schedule install", which: "creates it" },
        ";",
        { unless: "Quorate has installed the scheduler", shell: `mkdir -p ${folder}` },
      ),
    );
  }
  if (failure !== undefined) {
    return unwritten(
      `the last run could not write ${textfile}: ${failure}`,
      advise(
        { make: [folder, "writable"] },
        { note: "`quorate schedule install` lets the scheduler write there, and restarts it" },
      ),
    );
  }
  return pathExists(textfile)
    ? working(`written to ${textfile}`)
    : unknown(`no run has written ${textfile} yet`);
}

export async function alertsState(
  { config, service }: AlertedRun,
  { dir }: Sources,
): Promise<ProtectionState> {
  if (receiversOf(config?.alerts).length === 0) return notConfigured("the config has no `alerts:`");
  const { record: { unsent } } = await openSentRecord(dir, service.name);
  if (unsent.length === 0) return working("no alert is undelivered");
  return broken(
    "alerts are not delivered",
    unsent.map(({ channel, since, why }) => ({
      subject: channel,
      rule: "config",
      evidence: `not sent since ${since}: ${why}`,
      unblock: advise(
        { repair: "the receiver" },
        "and",
        { check: "it", with: "`quorate alert --test`" },
        { note: "each run sends the alerts again" },
      ),
      preconditions: [{ kind: "managerAccess", to: "alerts" }],
    })),
  );
}
