/**
 * Conditions that a node check reports, such as a full disk or an expiring certificate.
 *
 * @module
 */
import type { Problem } from "./problem.ts";
import type { AdviceText, IsStrict } from "../advice/advice_text.ts";

/** A notice must state its certainty. Only custom plugins and tests may omit it, and it is then unknown. */
type StatedCertainty = IsStrict extends true ? Required<Pick<Problem, "certainty">>
  : Pick<Problem, "certainty">;

/** A condition that a check has found, such as a disk that fills. The assessment turns it into a warning, and judges its advice. */
export interface Notice extends Pick<Problem, "effect">, StatedCertainty {
  readonly code:
    | "disk"
    | "certificate"
    | "clock"
    | "alarm"
    | "version"
    | "reach"
    | "network"
    | "client"
    | "unit"
    | "tool"
    | "spare"
    | "maintenance"
    | "zone"
    | "zonesSurvived"
    | "aside"
    | "identity"
    /** The cluster works, but would find no quorum after a stop of all members. `init` and `audit` report it too. */
    | "coldStart"
    /** A key of the config is not in effect, or could not be verified. So the service is not in sync. */
    | "notInEffect"
    /** The members differ on a setting that must be equal, or have a setting that the plugin's table lacks. */
    | "setting"
    | "backup";
  readonly text: string;
  /** The notice reports no fault, so only `--verbose` shows it. */
  readonly minor?: true;
  /** The node only passes on what the service reports, so the fault may be on another host. */
  readonly relayed?: true;
  /** Set if the whole service refuses writes until an operator acts. */
  readonly alarm?: Alarm;
  /** Set if the condition needs an operator until the config states this key. */
  readonly undecided?: { readonly key: string; readonly unblock: AdviceText };
  /**
   * Set if the problem can keep the cluster from forming a quorum: what an operator has to do. The first screen shows
   * it as the cause and the next action, unless the notice is only `probable`.
   */
  readonly cure?: AdviceText;
  /** The acknowledged writes that `cure` may discard, as a noun phrase. Omitted if that is unknown. */
  readonly loses?: string;
  /** A running member logs an error that points to damaged data. That proves nothing, so it only affects the advice. */
  readonly isDamage?: true;
  /** The certificate that the notice is about. */
  readonly expiry?: Expiry;
  /** Certificates from the service's CA that are stored beside the member's own, and that the config does not name. */
  readonly nearby?: readonly Pick<Expiry, "path" | "untilMs">[];
  /**
   * For `spare`: the node that a spare replaces, or has replaced. For `unit`: "options", if the config's options have no
   * effect. For `notInEffect`: the setting.
   */
  readonly about?: string;
}

/** How long before its expiry a certificate is reported. */
export const EXPIRY_WARNING_MS = 30 * 86_400_000;

export interface Expiry {
  readonly path: string;
  readonly use: "ca" | "server" | "peer" | "client";
  /** In milliseconds since 1970. */
  readonly untilMs: number;
  /** The state according to the node's clock. `expiring` means that an operator has to act within 30 days. */
  readonly state: "valid" | "expiring" | "expired";
  /** The config has a signer for the service, so Quorate renews the certificate. */
  readonly managed: boolean;
}

interface Alarm {
  /** The service's name for the alarm, such as NOSPACE or CORRUPT. */
  readonly name: string;
  /** What an operator has to do, including the commands. */
  readonly unblock: AdviceText;
  /** The commands of `unblock`, as a script that root can run on this node. Omitted if they need an operator's judgment. */
  readonly script?: string;
}
