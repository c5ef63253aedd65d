/**
 * A config that has lost the end of the last accepted one. It is unconfirmed until an operator says that it is
 * complete. A YAML file without its end is often valid. The limits of the accepted policy stay in force meanwhile, but
 * no lost permission does. A false match costs one confirmation.
 *
 * @module
 */
import { advise } from "../advice/advise.ts";
import type { Refusal } from "../problems/refusal.ts";

/** The last line of a whole config. */
export const END_LINE = "# end";

export interface CutOffConfig {
  /** The absolute path of the file. */
  readonly path: string;
  /** The keys that the file has lost, such as `alerts` or `services.db.policy.paused`. */
  readonly lost: readonly string[];
  /** The file has lost the line `# end`, and perhaps no key. */
  readonly hasLostEndLine?: true;
  /** The services that the file has lost as a whole. */
  readonly lostServices?: readonly string[];
  /** The nodes that the service no longer lists. Lost members are put back, so these are spares, which may be in use. */
  readonly lostNodes?: readonly string[];
  /** The service has lost or changed an option or a node's address, so the value may be wrong for its members. */
  readonly hasLostOptions?: true;
  /** Only the beginning of an option is left, such as of the command or the names for certificates. */
  readonly hasPartialOption?: true;
  /** An option ends within a line, or a node's address is lost or changed. A joiner would be configured with that value. */
  readonly hasWrongValue?: true;
  /** The service has lost or changed its `playbook:`, whose steps a repair may need. */
  readonly hasLostPlaybook?: true;
}

/** More keys than this do not fit into a message. */
const MOST_NAMED = 5;

/** `service` is any service of the file. */
export function cutOffRefusal(cutOff: CutOffConfig, service: string): Refusal {
  const { path, lost, hasLostEndLine } = cutOff;
  const endLine = `the line \`${END_LINE}\``;
  const more = lost.length - MOST_NAMED;
  const named = [...hasLostEndLine ? [endLine] : [], ...lost.slice(0, MOST_NAMED)].join(", ") +
    (more > 0 ? `, and ${more} more` : "");
  const confirmation = ["apply", service, "--config-complete"];
  return {
    rule: "config",
    evidence:
      `${path} may be truncated: it lacks the end of the last accepted config, and has lost ${named}. ` +
      consequenceOf(cutOff, service),
    unblock: advise(
      { if: "the file is damaged", restore: "its lost lines" },
      { if: "you have deleted them", run: confirmation },
      "or",
      { add: [endLine, "the end of the file"] },
    ),
    reason: { kind: "configCutOff" },
    // The confirmation is no remedy, because a screen would offer it for a damaged file too.
    preconditions: [{ kind: "configured", key: lost[0] ?? "services" }],
  };
}

function consequenceOf(
  { lostServices = [], hasLostPlaybook, hasWrongValue }: CutOffConfig,
  service: string,
): string {
  const unmanaged = lostServices.length > 0
    ? `. It no longer checks or repairs ${lostServices.join(", ")}`
    : "";
  if (hasLostPlaybook) {
    return `Quorate changes and repairs nothing in ${service} without its accepted playbook${unmanaged}`;
  }
  const repairs = hasWrongValue
    ? `lets no node join ${service}`
    : "repairs only what the accepted config allowed";
  return `Quorate begins no planned change, and ${repairs}${unmanaged}`;
}

export const isAboutCutOff = ({ reason }: Refusal): boolean => reason?.kind === "configCutOff";
