/**
 * Derives the options and the description of a plugin from its short form.
 *
 * @module
 */
import type { Described } from "../contract/define_plugin.ts";
import type { OptionsSpec } from "../contract/options.ts";
import { caughtUp, checkOf, peerQuestions, readNode } from "./check.ts";
import { UNIT_PATTERN } from "./discovery.ts";
import { endpointOf, onNode } from "./endpoints.ts";
import { DISK_ID, shellOf } from "./identity.ts";
import { derivedOf } from "./membership.ts";
import { missingFunctions, surveyOf } from "./recovery.ts";
import { sampleScripts, writtenFiles } from "./scripts.ts";
import type { RaftFacts, Spec } from "./spec.ts";

export const optionsOf = ({ unit, data, port, options }: Spec) =>
  ({
    unit: {
      kind: "string",
      doc: "The systemd unit.",
      default: unit,
      pattern: UNIT_PATTERN,
      example: unit,
      exclusive: "unit",
    },
    dataDir: {
      kind: "path",
      doc: "The data directory.",
      default: data.dir,
      ...!data.sharesDir && { exclusive: "path" },
    },
    port: {
      kind: "integer",
      doc: "The port in a member's URL.",
      default: port,
      min: 1,
      max: 65535,
      exclusive: "port",
    },
    ...options,
  }) as const satisfies OptionsSpec;

export function describe(spec: Spec, facts: RaftFacts): Described<RaftFacts> {
  const { options, nodes: [sample] } = facts, { file, sharesDir } = spec.data;
  const derived: Described<RaftFacts> = {
    facts,
    unit: options.unit,
    dataDir: options.dataDir,
    dataFiles: { data: file, ...sharesDir && { sharesDir } },
    ...sharesDir && { dataPattern: new RegExp(`^${RegExp.escape(file)}(/|$)`) },
    process: spec.process,
    programs: spec.programs ?? [],
    shell: shellOf(spec),
    diskId: DISK_ID,
    check: (node) => checkOf(spec, onNode(spec, node, options)),
    read: (asks, node) => readNode(spec, asks, onNode(spec, node, options)),
    claims: (member, node) => member.peerUrls.includes(endpointOf(spec, node, options).url),
    derived: derivedOf(spec, facts),
    ...spec.promote ? { caughtUp } : { joinsAs: "voter" },
    ...spec.idOf && { namesMembers: true },
    ...peerQuestions(spec, facts),
    ports: () => [{ port: options.port, use: "peer" }],
    ...spec.restore && { survey: surveyOf(spec, options), cannotRestore: () => undefined },
    writtenFiles: (node) => writtenFiles(spec, onNode(spec, node, options)),
    innerScripts: sample ? sampleScripts(spec, onNode(spec, sample, options)) : {},
  };
  const own = spec.override?.describe?.(derived) ?? {};
  const hasOwnRecovery = (own.recovery?.survey ?? own.survey ?? derived.survey) !== derived.survey;
  return { ...derived, ...!hasOwnRecovery && { lacks: missingFunctions(spec) }, ...own };
}
