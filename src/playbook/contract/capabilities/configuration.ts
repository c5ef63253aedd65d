import type { Change } from "../../../model/runs/change.ts";
import type { HostNode, NodeFacts, RecordedMember } from "../../../model/facts/node.ts";
import type { Member, Observation } from "../../../model/facts/observation.ts";
import type { Joiner } from "../../../model/settings/joiner_settings.ts";
import type { Settings } from "../../../model/settings/settings.ts";
import type { SettingsTable } from "../../../model/settings/settings_table.ts";
import type { Asks } from "../asks.ts";

/** Keeps the settings of members in line with the config. */
export interface ConfigurationCapability {
  /** Compares a member's settings with the config. If omitted, no setting is managed. */
  drift(facts: NodeFacts, node: HostNode, member: Member, seen: Observation): Drift;
  /** What each setting of the service means for Quorate. If omitted, the members' settings are not compared. */
  readonly settingsTable?: SettingsTable;
  /**
   * The settings that the config orders on this node, by the names of the table. A name that a later release of the plugin adds
   * counts as an edit of the config.
   */
  configured?(node: HostNode): Settings;
  /** The settings with which this node would join. The join's steps must write what `settingsLikePeers` returns for it. */
  joiner?(node: HostNode, seen: Observation): Joiner;
  /**
   * Settings that members need before this change can begin, although the config does not name them. Once the rules permit
   * the change, Quorate first makes a `repairConfig` for each entry. `forbids` should judge the change as if that were done.
   */
  neededFirst?(change: Change, seen: Observation): readonly NeededSettings[];
  /**
   * Whether the files have changed since the process was started, so that a restart may make it serve. Only asked while no
   * member serves. Default: never.
   */
  outdated?(facts: NodeFacts): boolean;
  /**
   * What a check would find on a node after a change has started or restarted its process. A plan needs it to show settings that
   * change in several rounds. If omitted or undefined, the plan expects no further drift on that node.
   */
  forecast?(start: PlannedStart): Forecast | undefined;
  /**
   * The settings that a change writes on this node, for `plan` to show those that differ from `NodeFacts.settings`. Default: those
   * of `drift`.
   */
  writes?(change: Change, node: HostNode, seen: Observation): Settings;
  /**
   * Reads the settings that a running member uses, to compare them before and after a change. If omitted, only its sockets and
   * its advertised addresses are compared.
   */
  readonly effective?: EffectiveSettingsReader;
  /** The member's settings file. `init`, `audit` and `plan` report it if another tool generates that file. */
  readonly settingsFile?: SettingsFile;
  /** Ports on which only a leader listens. The comparison of a member's sockets before and after a change ignores them. */
  leaderPorts?(node: HostNode): readonly number[];
  /** The `settings` of a healthy member on the invented hosts of `FakeFleet`, if `forbids` or `derived` need any. */
  sampleSettings?(members: readonly RecordedMember[]): Readonly<Record<string, string>>;
  /** The same for `details`. */
  sampleDetails?(members: readonly RecordedMember[]): object;
}

/** The file with a member's settings. */
export interface SettingsFile {
  readonly path: string;
  /** A shell variable in which the plugin's check may leave another path. */
  readonly variable?: string;
  /** A change of the members has to edit the file on every member. */
  readonly listsMembers?: boolean;
}

/** Reads all settings of a running member, except those that differ after every join. */
export interface EffectiveSettingsReader {
  /** Lines of `ask`, which may use `$pid`. `askSettings` keeps secrets on the node. */
  ask(node: HostNode): string;
  read(asks: Asks): Settings | undefined;
  /** The name that `read` gives to a setting, if it can differ from the name that a plan shows. */
  nameOf?(key: string): string;
}

/** A change of a plan that starts the process on a node. */
export interface PlannedStart {
  readonly node: HostNode;
  readonly facts: NodeFacts;
  readonly change: Change;
  readonly before: Observation;
  /** The observation after the change, as predicted from the declared effects of its steps alone. */
  readonly after: Observation;
}

export type Forecast =
  & Pick<NodeFacts, "settings" | "details">
  & Partial<Pick<Member, "peerUrls" | "clientUrls">>;

/** Settings that one member needs for another change. `why` is shown in the plan. */
export interface NeededSettings extends Pick<Drift, "settings" | "mayStop" | "repairs"> {
  readonly member: Member;
  readonly why: string;
}

/** What differs between a member's configuration on its node and what the config asks for. */
export interface Drift {
  readonly settings: Readonly<Record<string, string>>;
  /** The names of the table that `settings` changes, if they are not its keys. */
  readonly tableNames?: readonly string[];
  /** The node's current values for those keys of `settings` that `NodeFacts.settings` does not have. */
  readonly found?: Settings;
  /** The peer URL that the member list should have for this member. */
  readonly peerUrl?: string;
  /** Settings that only matter after the loss of a disk. They are written with the latch, without a restart. */
  readonly firstStart?: Readonly<Record<string, string>>;
  /** The other members wait for `firstStart`, so it is also written for a member that is to be removed. */
  readonly awaited?: true;
  /** The other members depend on this setting, so it is also written for a member that is to be removed. */
  readonly shared?: true;
  /** The restart is a part of a repair, or a repair needs it first. So it does not wait while the service is unstable (S30). */
  readonly repairs?: true;
  /**
   * The restart may stop the service: the member serves no clients, the config allows a pause, or the service was just recovered
   * and still grows to its full size (S19).
   */
  readonly mayStop?: true;
}

/** The names of the table that a drift changes. */
export const namesIn = ({ settings, tableNames }: Drift): readonly string[] =>
  tableNames ?? Object.keys(settings);
