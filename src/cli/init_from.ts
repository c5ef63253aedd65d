/**
 * `quorate init --from HOST` writes the config of an existing cluster.
 *
 * @module
 */
import { isIPv6 } from "node:net";
import { isAbsolute, join } from "node:path";
import {
  adopt,
  type Adopter,
  type Adopting,
  type Adoption,
  type From,
  onlyLatches,
  type Refused,
} from "../adopt/adopt.ts";
import { firstApplyText } from "../adopt/first_apply.ts";
import { namesakes } from "../adopt/names.ts";
import { withHints } from "../config/init_template.ts";
import { parseConfig } from "../config/read.ts";
import { lookAt } from "../engine/read_only_check.ts";
import type { ServicePlan } from "../model/plan.ts";
import { planService } from "../plan/plan.ts";
import type { Remark } from "../playbook/contract/adopt.ts";
import { checkReadiness } from "../readiness/readiness.ts";
import { changeText } from "../report/plan_change_block.ts";
import { refusalBlock } from "../report/refusal_text.ts";
import { disabledNotices } from "../report/status_warnings.ts";
import { hang, type Line } from "../report/lines.ts";
import { count } from "../report/format.ts";
import { parseHop } from "../ssh/config/endpoint.ts";
import { sshFleet } from "../ssh/fleet.ts";
import { configFlag, type InitFlags, THERE, writeNew } from "./commands/init.ts";
import { type Cli, errorLine, EXIT, Exit, say, stateDir, UsageError, viaSsh } from "./cli.ts";
import { compose } from "../manager/compose.ts";
import { exitCode } from "./plan_output.ts";
import { plugins } from "../manager/registry.ts";
import { subjectOf } from "../model/change.ts";
import { problemTexts } from "../readiness/problems.ts";
import { configSummary } from "../report/config_summary.ts";
import { Interview, requireAnswers } from "./unattended/interview.ts";
import { askAll } from "./unattended/questions.ts";
import { nextCommands, secretLines, writeFiles } from "./unattended/write_config.ts";

const QUORUM_LOST = 4;
const READ_ONLY =
  "the service is read-only: status, metrics, alerts and backups work, and changes are refused";

export default async function adoptFrom(cli: Cli, flags: InitFlags, file: string): Promise<number> {
  const from = [...new Set(flags.from)].map(readFrom);
  const wishes = Object.fromEntries((flags.option ?? []).map(readOption));
  const able = plugins.filter((p) => flags.service === undefined || p.name === flags.service)
    .flatMap(({ name, adopt }): readonly Adopter[] => adopt === undefined ? [] : [{ name, adopt }]);
  if (able.length === 0) throw new UsageError(`${flags.service} takes over no clusters yet`);
  // Before a minute of looking.
  if (file !== "-" && await exists(isAbsolute(file) ? file : join(cli.cwd, file))) {
    throw new Exit(EXIT.failed, `cannot write ${file}: ${THERE}`);
  }
  if (flags.unattended) requireAnswers(cli, flags);
  let known: string | undefined;
  const outside: Adopting = {
    plugins: able,
    fleet: (targets) =>
      sshFleet(targets, {
        told: viaSsh(cli, flags),
        ...(cli.ssh === undefined ? {} : { surroundings: cli.ssh }),
      }),
    plan: (text) => planOf(cli, text, file, stateDir(cli, flags), (cluster) => known = cluster),
    async readiness(text, seen) {
      const { config } = parseConfig(text, file, plugins);
      const services = config?.services.map((service) => ({ config, service })) ?? [];
      await using composed = compose(services, stateDir(cli, flags), cli);
      const [run] = composed.runs();
      return run && await checkReadiness(run, seen);
    },
  };
  const adoption = await adopt(outside, from, wishes);
  if (adoption.kind !== "config") {
    say(cli, flags, [errorLine(headline[adoption.kind]), ...adoption.remarks.flatMap(remarkLines)]);
    return codes[adoption.kind];
  }
  const plugin = parseConfig(adoption.text, file, plugins).config?.services[0]?.plugin;
  if (plugin === undefined) throw new TypeError("Cannot write the adopted config: it has no service");
  const { adopted, closing } = flags.unattended
    ? await unattended(new Interview(cli, flags, adoption.text, file), adoption, outside, from)
    : await plain(cli, file, { ...adoption, text: withHints(adoption.text, plugin) });
  const empty = onlyLatches(adopted.plan);
  if (!flags.quiet || !empty) say(cli, flags, [...told(adopted, file, known), ...closing]);
  return empty ? EXIT.ok : exitCode([adopted.plan], true);
}

type Adopted = Extract<Adoption, { kind: "config" }>;

/** The config that was written, and the last lines of the output. */
interface Written {
  readonly adopted: Adopted;
  readonly closing: readonly Line[];
}

async function plain(cli: Cli, file: string, adopted: Adopted): Promise<Written> {
  await writeNew(cli, file, adopted.text);
  const once = adopted.unseen.length === 0 ? "" : ` once ${adopted.unseen.join(", ")} can be reached`;
  return {
    adopted,
    closing: [[`review the config, then run \`quorate plan${configFlag(cli, file)}\`${once}`]],
  };
}

/** Asks for the protections, and checks the cluster again with them before it writes anything. */
async function unattended(
  interview: Interview,
  adoption: Adopted,
  outside: Adopting,
  [first]: readonly From[],
): Promise<Written> {
  const read = (text: string): From => {
    const named = readFrom(text);
    return { ...named, port: named.port ?? first?.port };
  };
  const { key, notes } = await askAll(interview, { fleet: outside.fleet, read });
  const { config, text } = interview.config(), plan = await outside.plan(text);
  if ("kind" in plan) throw new TypeError("Cannot plan with a config that was valid");
  const readiness = problemTexts(await outside.readiness(text, plan.seen))
    .filter(({ what }) => adoption.remarks.every((remark) => remark.what !== what))
    .map(({ what, fix }): Remark => ({ kind: "note", what, now: fix }));
  const created = await writeFiles(interview, key);
  // The operator has just asked for these tasks, so they do not count against the adoption.
  const tasks = plan.changes.filter(({ change }) => change.case === "task");
  const changes = plan.changes.filter((one) => !tasks.includes(one));
  return {
    adopted: {
      ...adoption,
      text,
      plan: { ...plan, changes },
      remarks: [...adoption.remarks, ...readiness, ...notes],
    },
    closing: [
      ...tasks.length === 0
        ? []
        : [[`routine work that is due: ${tasks.map(({ change }) => subjectOf(change)).join(", ")}`]],
      ...configSummary(config).slice(1),
      ...created,
      ...secretLines(config, key),
      ...nextCommands(interview, key),
    ],
  };
}

const headline = {
  unkeepable: "this cluster cannot be taken over as it is; nothing was written",
  unreached: "not every host can be checked; nothing was written",
  quorumLost: "the quorum is lost; nothing was written",
} as const;
const codes = { unkeepable: EXIT.config, unreached: EXIT.failed, quorumLost: QUORUM_LOST } as const;

/** Reads one `--from`. An IPv6 address needs brackets only where a port follows. */
export function readFrom(text: string): From {
  const at = text.lastIndexOf("@") + 1;
  const hop = parseHop(isIPv6(text.slice(at)) ? `${text.slice(0, at)}[${text.slice(at)}]` : text);
  if (hop !== undefined) return { text, ...hop };
  throw new UsageError(
    `cannot read --from ${text}: write [user@]host[:port], and an IPv6 address with a port as [2001:db8::11]:22`,
  );
}

function readOption(text: string): readonly [name: string, value: string] {
  const [, name, value = ""] = /^([A-Za-z][A-Za-z0-9.]*)=(.+)$/.exec(text) ?? [];
  if (name === undefined) throw new UsageError(`cannot read --option ${text}: write NAME=VALUE`);
  return [name, value];
}

/** The ordinary loader and the ordinary look. `remembers` gets the cluster that the state directory has under the service's name. */
async function planOf(
  cli: Cli,
  text: string,
  file: string,
  state: string,
  remembers: (cluster: string | undefined) => void,
): Promise<ServicePlan | Refused> {
  const { config, problems } = parseConfig(text, file, plugins);
  if (config === undefined) {
    const wrong = problems.filter((p) => p.severity === "error");
    return {
      kind: "unkeepable",
      remarks: wrong.map((p) => ({
        kind: "stop",
        what: `the generated config would not be valid: ${p.message}`,
        now: `the config expects ${
          p.expected ?? p.hint ?? "something else"
        }: change the setting on the hosts, or pass a value with --option`,
      })),
    };
  }
  await using composed = compose(config.services.map((service) => ({ config, service })), state, cli);
  const [run] = composed.runs();
  if (run === undefined) throw new Error("the generated config has no service");
  remembers((await run.outside.store.readMemory()).clusterId);
  return planService(run.service, run.target, await lookAt(run));
}

function told(
  { plan, remarks }: Adopted,
  file: string,
  known: string | undefined,
): readonly Line[] {
  const written = file === "-" ? "the config" : `${file} is written: it`;
  const more = plan.changes.filter(({ change }) => change.case !== "repairConfig" || !change.latchOnly);
  return [
    [`${written} keeps ${count(plan.seen.members.length, "member")} of cluster ${plan.seen.clusterId ?? ""}`],
    ...[...remarks, ...namesakes(plan, known), ...disabled(plan)].flatMap(remarkLines),
    ...(remarks.some((r) => r.kind === "readOnly")
      ? [[["yellow", READ_ONLY] as const]]
      : onlyLatches(plan)
      ? [[["green", firstApplyText(plan)] as const]]
      : [
        [["yellow", "the first `quorate apply` would do more than write the latch files:"] as const],
        ...more.slice(0, 1).flatMap((change) => changeText(change, undefined, true)),
        ...(more.length < 2 ? [] : [[`  and ${count(more.length - 1, "change")} more`]]),
        ...refusalBlock(plan.refusals),
      ]),
  ];
}

const disabled = ({ seen }: ServicePlan): readonly Remark[] => {
  const nodes = disabledNotices(seen).map(({ node }) => node);
  return nodes.length === 0 ? [] : [{
    kind: "note",
    what: `the unit is disabled on ${nodes.join(", ")}: the member will not start after a reboot`,
    now: "enable the unit there with `systemctl enable`",
  }];
};

const LABELS = { stop: "  error   ", readOnly: "  limit   ", note: "  note    " } as const;

const remarkLines = (remark: Remark): readonly Line[] => [
  ...hang(LABELS[remark.kind], remark.what, "yellow"),
  ...hang("  fix     ", remark.now, "bold"),
];

const exists = (path: string): Promise<boolean> =>
  Deno.lstat(path).then(() => true, (error) => {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  });
