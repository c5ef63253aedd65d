/**
 * The checks that only `quorate check` runs. The loader leaves them out: they take time, and a file with such a mistake may still
 * repair a member.
 *
 * Shell text in a variable or after `sh -c` is not checked. A binary that is mistaken for a misspelt function passes if
 * it is called by its path, or as `command NAME`. Types are checked only if Quorate runs from source.
 *
 * @module
 */
import { dirname } from "node:path";
import type { ConfigProblem } from "../../config/config.ts";
import { caseNames } from "../../model/runs/change.ts";
import { missingFor } from "../../playbook/contract/missing_functions.ts";
import { recordedTemplates } from "../load/call_sites.ts";
import type { Modules } from "../load/modules.ts";
import { literal, spotOf, stackSpot, textOfError } from "../load/source_positions.ts";
import { variantsOf } from "../load/samples.ts";
import { spotOfRow } from "../load/validate_with_samples.ts";
import type { AuthoringFinding, ServiceUnderCheck } from "./finding.ts";
import { goalFindings, isRefused, sampleSteps } from "./goals.ts";
import { missingValues } from "./missing_values.ts";
import { quotingFindings } from "./quoted_values.ts";
import { readerFindings } from "./readers.ts";
import { collectScripts } from "./scripts.ts";
import { missingSecrets } from "./secrets.ts";
import { serializedSecrets } from "./serialized_secrets.ts";
import { checkCalls } from "./shell_calls.ts";
import { checkSyntax } from "./shell_syntax.ts";
import { unknownOptions } from "./unknown_options.ts";

export interface CheckedFile {
  readonly problems: readonly ConfigProblem[];
  /** Phrases for the summary. They hold only if no problem is an error. */
  readonly checked: readonly string[];
  readonly unchecked: readonly string[];
}

/** The loader must have accepted the service. `paths` are its custom files, the one that the author has named first. */
export async function checkWithoutHosts(
  { service, target, plugin }: Omit<ServiceUnderCheck, "variants">,
  modules: Modules,
  paths: readonly [string, ...string[]],
  configFolder: string = dirname(paths[0]),
): Promise<CheckedFile> {
  const variants = caseNames.flatMap((kind) => variantsOf(service, target, kind))
    .map((sample) => ({ ...sample, steps: sampleSteps({ service, target }, sample.change, sample.seen) }));
  const subject: ServiceUnderCheck = { service, target, plugin, variants };
  const { scripts, findings: ofHooks } = collectScripts(subject);
  const syntax = await checkSyntax(scripts);
  // A syntax error can hide the definition of any function.
  const calls = checkCalls(syntax.findings.length > 0 ? [] : scripts, service);
  const files = paths.flatMap((path) => [...modules.reach(path)]);
  const problems = [
    ...ofHooks,
    ...syntax.findings,
    ...calls.findings,
    ...readerFindings(subject, scripts),
    ...goalFindings(subject),
    ...unknownOptions(subject),
    ...recordedTemplates().filter(({ at }) => files.includes(stackSpot(at)?.path ?? "")).flatMap(
      quotingFindings,
    ),
    ...serializedSecrets(scripts),
    ...missingValues(scripts, files.map((path) => modules.textOf(path))),
    ...await missingSecrets(scripts, configFolder),
  ].map((finding) => located(finding, modules, files));

  const refused = caseNames.filter((kind) =>
    kind !== "quorumLost" && variants.filter(({ change }) => change.case === kind).every(isRefused)
  ).map((kind) => {
    const missing = kind === "recover" || kind === "restore" ? missingFor(kind, service) : undefined;
    return missing === undefined ? kind : `${kind} (${missing})`;
  });
  const binaries = calls.binaries.filter((name) =>
    files.some((file) => spotOfText(modules.textOf(file), name))
  );
  return {
    problems: [...new Map(problems.map((problem) => [problem.message, problem])).values()],
    checked: [
      `the order and the declared effects of the steps, in ${caseNames.length - refused.length} cases`,
      `shell syntax${
        syntax.shell === undefined ? "" : ` (${syntax.shell} -n)`
      }, and calls of shell functions`,
      ...plugin === undefined ? [] : ["the readers, with failed answers"],
    ],
    unchecked: [
      "whether each command has its declared effect",
      ...plugin === undefined ? [] : ["whether the readers understand real answers and real data"],
      ...binaries.length === 0 ? [] : [`whether these binaries exist: ${binaries.join(", ")}`],
      ...refused.length === 0 ? [] : [`cases that refuse the sample members: ${refused.join(", ")}`],
      ...syntax.shell === undefined
        ? ["syntax that only bash accepts, because `sh -n` did not run here"]
        : [],
    ],
  };
}

/** Finds whole words. Of several lines, the last one is marked, and their indentation may differ. */
function spotOfText(text: string, sought: string): ReturnType<typeof spotOf> {
  const lines = sought.split("\n").map(literal);
  const before = lines.slice(0, -1).map((line) => `${line}\\s+`).join("");
  return spotOf(text, new RegExp(`(?<=${before})(?<!\\w)${lines.at(-1)}(?!\\B\\w)`));
}

function located(finding: AuthoringFinding, modules: Modules, files: readonly string[]): ConfigProblem {
  const { severity, thrown, row, near = [], hint, didYouMean } = finding;
  const places = [
    stackSpot(finding.at ?? thrown),
    ...row === undefined
      ? []
      : files.map((path) => ({ path, spot: spotOfRow(modules.textOf(path), literal(row)) })),
    ...near.flatMap((text) => files.map((path) => ({ path, spot: spotOfText(modules.textOf(path), text) }))),
  ];
  const place = places.find((one) => one?.spot !== undefined);
  const message = "thrown" in finding ? `${finding.message}: ${textOfError(thrown)}` : finding.message;
  return {
    ...modules.problem(place?.path ?? files[0] ?? "", place?.spot, { message, hint, didYouMean }),
    severity,
  };
}
