/**
 * Derives the options and the description of a plugin from its short form.
 *
 * @module
 */
import type { Described } from "../contract/define_plugin.ts";
import type { OptionsSpec } from "../contract/options.ts";
import { caughtUp, checkOf, peerQuestions, readNode } from "./check.ts";
import { consequencesOf } from "./consequences.ts";
import { UNIT_PATTERN } from "./discovery.ts";
import { endpointOf, onNode } from "./endpoints.ts";
import { DISK_ID, shellOf } from "./identity.ts";
import { derivedOf } from "./membership.ts";
import { missingFunctions, surveyOf } from "./recovery.ts";
import { sampleScripts, writtenFiles } from "./scripts.ts";
import type { RaftFacts, Spec } from "./spec.ts";
import { extraCheckMs, timeoutOptions } from "./timeouts.ts";

export const optionsOf = (spec: Spec) =>
  ({
    unit: {
      kind: "string",
      doc: "The systemd unit.",
      default: spec.unit,
      pattern: UNIT_PATTERN,
      example: spec.unit,
      exclusive: "unit",
    },
    dataDir: {
      kind: "path",
      doc: "The data directory.",
      default: spec.data.dir,
      ...!spec.data.sharesDir && { exclusive: "path" },
    },
    port: {
      kind: "integer",
      doc: "The port in a member's URL.",
      default: spec.port,
      min: 1,
      max: 65535,
      exclusive: "port",
    },
    ...timeoutOptions(spec),
    ...spec.options,
  }) as const satisfies OptionsSpec;

export function describe(spec: Spec, facts: RaftFacts): Described<RaftFacts> {
  const { options, nodes: [sample] } = facts;
  const { file, sharesDir } = spec.data;
  const derived: Described<RaftFacts> = {
    facts,
    unit: options.unit,
    dataDir: options.dataDir,
    dataFiles: { data: file, ...sharesDir && { sharesDir } },
    ...sharesDir && { dataPattern: new RegExp(`^${RegExp.escape(file)}(/|$)`) },
    process: spec.process,
    programs: spec.programs ?? [],
    shell: shellOf(spec, options),
    diskId: DISK_ID,
    check: (node) => checkOf(spec, onNode(spec, node, options)),
    read: (asks, node) => readNode(spec, asks, onNode(spec, node, options)),
    extraCheckMs: extraCheckMs(spec, options),
    ...spec.writeProbe && { testsWrites: true },
    claims: (member, node) => member.peerUrls.includes(endpointOf(spec, node, options).url),
    derived: derivedOf(spec, facts),
    ...spec.promote ? { caughtUp } : { joinsAs: "voter" },
    ...spec.idOf && { namesMembers: true },
    ...peerQuestions(spec, facts),
    ports: () => [{ port: options.port, use: "peer" }],
    ...spec.restore && { survey: surveyOf(spec, options), cannotRestore: () => undefined },
    consequences: ({ seen }) => consequencesOf(seen),
    writtenFiles: (node) => writtenFiles(spec, onNode(spec, node, options)),
    innerScripts: sample ? sampleScripts(spec, onNode(spec, sample, options)) : {},
  };
  const own = spec.override?.describe?.(derived) ?? {};
  const hasOwnRecovery = (own.recovery?.survey ?? own.survey ?? derived.survey) !== derived.survey;
  return { ...derived, ...!hasOwnRecovery && { lacks: missingFunctions(spec) }, ...own };
}
