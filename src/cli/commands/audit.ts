/**
 * `quorate audit` shows what each failure would do to a service.
 *
 * @module
 */
import { adopt } from "../../features/adopt/adopt.ts";
import { withPresentState } from "../../features/audit/audit.ts";
import { assessRemark } from "../../classify/assessment/before_adoption.ts";
import { remarkLinesFor } from "../../features/adopt/report.ts";
import { startsNewCluster } from "../../model/advice/way.ts";
import { ONLY_SETTINGS } from "../../features/adopt/unconfirmed.ts";
import type { SetupProblem } from "../../playbook/contract/adopt.ts";
import { COLUMNS } from "../../report/wrap.ts";
import { localMachine } from "../../features/schedule/protection.ts";
import type { Detail } from "../../manager/examination/evidence.ts";
import { examine } from "../../manager/examination/examine.ts";
import { here } from "../../manager/local_exec.ts";
import { withoutCache } from "../../features/audit/tool_cache.ts";
import { compose } from "../../manager/compose.ts";
import { type Audit, auditExitCode } from "../../model/problems/audit.ts";
import { auditPage } from "../../features/audit/report_html.ts";
import { auditText } from "../../features/audit/report.ts";
import { auditJson } from "../../features/audit/json.ts";
import { assessmentJson } from "../../report/assessment_json.ts";
import type { Invocation } from "../../report/next_action.ts";
import { screenOptions } from "../screen_options.ts";
import { auditFor } from "../auditor.ts";
import { type Cli, isVerbose, printDocument, say, stateDir, UsageError, viaSsh } from "../cli.ts";
import { command } from "../command.ts";
import { readFiles, selectCheckable, withBroken } from "../config.ts";
import { anyText, output, serviceOptions, services } from "../flags.ts";
import { firstAnswers, provisionalScreen } from "../first_answers.ts";
import { connectionsOf, type FromFlags, refusalCodes, searchFlags, searchOf } from "../from_hosts.ts";
import { examineRefused, refusedJson, refusedScreen } from "../refused_adoption.ts";
import { defaultFile } from "./init.ts";
import { asApplyWould } from "../../manager/own_cluster.ts";

type AuditFlags = FromFlags & { readonly output: "text" | "json" | "yaml" | "html" };

export default command("audit", audit, {
  flags: {
    output: output(["text", "json", "yaml", "html"]),
    from: {
      ...anyText,
      variadic: true,
      placeholder: "HOST",
      brief: "Audit the cluster that runs on HOST, given as [user@]host[:port], without a config",
    },
    option: serviceOptions,
    service: {
      ...anyText,
      placeholder: "PLUGIN",
      brief: "With --from: the service to audit, if several run there, or a plugin's file",
    },
  },
  positional: services,
});

async function audit(cli: Cli, flags: AuditFlags, ...names: string[]): Promise<number> {
  if ((flags.from ?? []).length > 0) return await auditFrom(cli, flags, names);
  if ((flags.option ?? []).length > 0) throw new UsageError("--option needs --from");
  if (flags.service !== undefined) {
    throw new UsageError("--service needs --from; name a service of the config as an argument");
  }
  const config = await readFiles(cli, flags, false);
  if (config.files.every(({ text }) => !text)) {
    say(cli, flags, [["to audit a cluster without a config: quorate audit --from HOST"]]);
  }
  const read = selectCheckable(config, names);
  const dir = stateDir(cli, flags);
  await using composed = compose(read.services, dir, cli, viaSsh(cli, flags), {
    onSlowHosts: firstAnswers(cli, flags),
    onElectionWait: provisionalScreen(cli, flags),
  });
  const invocation = screenOptions(flags, cli.out);
  const machine = localMachine(here);
  const shows = [...tablesOf(flags), "protections"] as const;
  const runs = await Promise.all(composed.runs().map(asApplyWould));
  const audits = await Promise.all(runs.map(async (run) => {
    const examination = await examine(run, { depth: "deep", shows, dir, machine });
    return withPresentState(auditFor(run, examination, dir), examination, invocation);
  }));
  await report(cli, flags, audits, invocation);
  return withBroken(read, auditExitCode(audits));
}

function tablesOf(flags: AuditFlags): readonly Detail[] {
  const listsCopies = flags.output !== "text" || isVerbose(flags);
  return listsCopies ? ["readiness", "hosts", "copies"] : ["readiness", "hosts"];
}

async function auditFrom(cli: Cli, flags: AuditFlags, [name]: readonly string[]): Promise<number> {
  if (name !== undefined) {
    throw new UsageError(
      `--from takes no SERVICE such as ${name}: repeat --from for each host, or choose a plugin with --service`,
    );
  }
  if (flags.config !== undefined) {
    throw new UsageError("--from reads no config: leave out either --from or --config");
  }
  await using connections = connectionsOf(cli, flags);
  await using hosts = withoutCache(connections.fleet);
  const search = await searchOf(cli, flags, { fleet: hosts.fleet, file: "quorate.yaml", remembers: false });
  const found = await adopt(search.outside, search.from, search.wishes);
  if (found.kind !== "config") {
    const examined = await examineRefused(search, found);
    say(cli, flags, refusedScreen(cli, flags, examined));
    if (flags.output === "json" || flags.output === "yaml") {
      const document = {
        schemaVersion: 1,
        checked: new Date().toISOString(),
        services: [],
        unmanaged: refusedJson(examined, { search: searchFlags(flags) }),
      };
      await printDocument(cli, flags, document, () => []);
    }
    return refusalCodes[found.kind];
  }
  const { run, checked, readiness } = search.checked(found.plan);
  const from = searchFlags(flags);
  const selected = cli.env["QUORATE_CONFIG"];
  const { areMembersGuessed = false } = found;
  const invocation: Invocation = {
    search: from,
    // If the selected config exists, `init` writes quorate.yaml instead, and the next command must use that file.
    args: selected && await defaultFile(cli, flags) !== selected ? ["-c", "quorate.yaml"] : [],
    widerSearch: areMembersGuessed ? [`quorate audit ${from} --from HOST`] : undefined,
  };
  const canAsk = cli.ask !== undefined && !flags.noInput;
  const examination = await examine(run, {
    depth: "deep",
    shows: tablesOf(flags),
    // A stored snapshot with this service's name may be of another cluster.
    checked: { ...checked, seen: { ...checked.seen, storedBackups: { found: [], isComplete: true } } },
    areMembersGuessed,
    known: { readiness },
  });
  const next = `quorate init ${from}${canAsk ? " --unattended" : ""}`;
  const audits = [withPresentState({ ...auditFor(run, examination), next }, examination, invocation)];
  await report(cli, flags, audits, invocation);
  // A guess about a member's data is relevant to any repair. The guess about further members is relevant only if the
  // advice is a new cluster.
  const keepsCluster = !audits[0]?.assessment.ways.some((way) => startsNewCluster(way) && !way.isLastResort);
  const bearsOnAdvice = (remark: SetupProblem): boolean =>
    found.doubts.includes(remark) && !(remark === ONLY_SETTINGS && keepsCluster);
  const remarks = isVerbose(flags) ? found.remarks : found.remarks.filter(bearsOnAdvice);
  if (remarks.length > 0) {
    say(
      cli,
      flags,
      remarks.flatMap((remark) =>
        remarkLinesFor(assessRemark(checked.input, remark), { ...invocation, columns: COLUMNS })
      ),
    );
  }
  return auditExitCode(audits);
}

async function report(
  cli: Cli,
  flags: AuditFlags,
  audits: readonly Audit[],
  invocation: Invocation,
): Promise<void> {
  const time = new Date().toISOString();
  if (flags.output === "html") return cli.out.write(auditPage(audits, Deno.hostname(), time, invocation));
  await printDocument(
    cli,
    flags,
    {
      schemaVersion: 1,
      checked: time,
      services: audits.map((one) => ({
        ...auditJson(one),
        assessment: assessmentJson(one.assessment, invocation),
      })),
    },
    () => auditText(audits, isVerbose(flags), invocation),
  );
}
