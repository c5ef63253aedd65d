import type { AdviceText, DetailsOf, GivenSettings, PluginDetails, Problem } from "quorate";

/** A `format` that runs before each start. */
export interface Format {
  /** The unit or the script that contains the command. */
  readonly source: string;
  readonly flag: string | undefined;
}

/** Something about a node that the plugin does not support. */
export interface Unsupported extends Problem {
  readonly what:
    | "broker"
    | "listenerSecurity"
    | "listener"
    | "directories"
    | "idleInterval"
    | "commandLine"
    | "unreadable";
  readonly unblock: AdviceText;
}

/** Kafka's sample properties, which were never used. */
export interface UnusedSample {
  /** The keys of its id, roles, addresses and directories. The node's settings are read without them. */
  readonly keys: readonly string[];
  readonly isOfBroker: boolean;
}

/** The facts that the node check reads about a controller, besides its settings. */
interface Own {
  readonly unsupported: Unsupported;
  /** The member ids of the brokers and other observers that are fetching from the leader. */
  readonly observers: readonly string[];
  /**
   * The `format` command that the unit runs before each start. It is not read while Kafka runs under the
   * start guard.
   */
  readonly format: Format | "none";
  /** The principal of the node's certificate, if the controllers know each other by that, and have an authorizer. */
  readonly principal: string;
  /** Kafka is installed in Confluent's layout. */
  readonly confluent: true;
  /** The node has the mark `joining`. */
  readonly joining: true;
  /** A change of its properties is unfinished. */
  readonly restartDue: true;
  /** The controller's leader lists the voters without directory ids. */
  readonly staticQuorum: true;
  /** The level of metadata.version that is in force. Only the leader is asked. */
  readonly metadataLevel: number;
  /** The flag with which `kafka-features` reaches this cluster. Only the leader is asked. */
  readonly featuresVia: string;
  /**
   * The log offset at which this disk became a static voter. It is omitted unless Quorate has repaired that
   * voter.
   */
  readonly voterSince: number;
  /** By node id, the `HOST:PORT` that each controller's present process advertises. Only the leader is asked. */
  readonly registered: Readonly<Record<string, string>>;
  /** The controller's command line overrides advertised.listeners. */
  readonly overridesAdvertised: true;
  /** The values with which the command line overrides the keys that decide who votes. */
  readonly votingOverrides: Readonly<Record<string, string>>;
  /** The running controller reports that it has auto-join. */
  readonly runsWithAutoJoin: true;
  readonly sample: UnusedSample;
  /** What the next start would get from the properties file and the command line. Secrets are hidden. */
  readonly given: GivenSettings;
  /** The node ids in controller.quorum.voters, if that list decides who votes. */
  readonly listedVoters: readonly string[];
}
export type ControllerDetails = PluginDetails<Own>;

export const detailsOf: DetailsOf<Own> = (facts) => facts?.details ?? {};
