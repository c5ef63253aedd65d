/**
 * Known faults of a service's versions. Plugins refuse changes because of them, and `status` reports them.
 *
 * @module
 */
import type { Notice, ServiceView } from "../../model/facts/node.ts";
import {
  below,
  compareVersions,
  minorOf,
  parseVersion,
  type Version,
  versionsIn,
  versionText,
} from "../formats/version.ts";

export interface Fault {
  /** A stable identifier for machine-readable output. */
  readonly code: string;
  /** One range for each minor version that has a fix: the first version with the fault, and the first one without it. */
  readonly affected: readonly (readonly [from: string, fixed: string])[];
  /** What happens, as the rest of a sentence that begins with the version. */
  readonly what: string;
  readonly source: string;
  /**
   * `refused`: no member is added, removed or replaced on such a version. `reported`: `status`, `plan` and `init --from` show
   * it. `listed`: only the documentation names it.
   */
  readonly how: "refused" | "reported" | "listed";
}

export class KnownFaults {
  readonly #ranges: readonly { readonly fault: Fault; readonly affected: readonly (readonly Version[])[] }[];

  /**
   * `service`: its name in texts. `all`: the most serious fault first. `ended`: minor versions that get no more fixes, each
   * with the day on which the fixes ended.
   */
  constructor(
    readonly service: string,
    readonly all: readonly Fault[],
    readonly ended: Readonly<Record<string, string>> = {},
  ) {
    this.#ranges = all.map((fault) => ({ fault, affected: fault.affected.map(versionsIn) }));
  }

  /** The faults of a version, the most serious first. */
  of(version: Version): readonly Fault[] {
    return this.#ranges.filter(({ affected }) =>
      affected.some(([first, without]) =>
        first !== undefined && without !== undefined && !below(version, first) && below(version, without)
      )
    ).map(({ fault }) => fault);
  }

  /** The first patch release of the same minor version that has none of these faults. */
  mendedIn(version: Version, faults = this.all): Version | undefined {
    const fixes = faults.flatMap((fault) => fault.affected.map(([, fixed]) => fixed));
    return versionsIn(fixes).filter((fix) => minorOf(fix) === minorOf(version)).toSorted(compareVersions).at(
      -1,
    );
  }

  /** Only the leader's version is reported, or each member would add the same line. */
  notices(view: ServiceView | undefined): readonly Notice[] {
    const leads = view?.leaderId !== undefined && view.leaderId === view.identity?.memberId;
    const text = leads ? this.advice(view.version) : undefined;
    return text === undefined ? [] : [{ code: "version", certainty: "proven", text }];
  }

  /** One line for an operator: the most serious fault, the number of others, and the version to upgrade to. */
  advice(text: string | undefined): string | undefined {
    const version = parseVersion(text);
    if (version === undefined) return undefined;
    const [first, ...more] = this.of(version).filter((fault) => fault.how !== "listed");
    const minor = `${version[0]}.${version[1]}`;
    const endOfLife = this.ended[minor];
    const reasons: string[] = [];
    if (first !== undefined) reasons.push(`${this.service} ${versionText(version)} ${first.what}`);
    if (more.length > 0) reasons.push(`${more.length} more known fault${more.length === 1 ? "" : "s"}`);
    if (endOfLife !== undefined) reasons.push(`${this.service} ${minor} has had no fixes since ${endOfLife}`);
    if (reasons.length === 0) return undefined;
    const fixed = endOfLife === undefined ? this.mendedIn(version) : undefined;
    const next = fixed === undefined ? `${version[0]}.${version[1] + 1}` : versionText(fixed);
    return `${reasons.join("; ")}: upgrade to ${next}`;
  }
}
