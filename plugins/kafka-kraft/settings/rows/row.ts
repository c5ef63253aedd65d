import type { SettingRow } from "quorate";

/** What the plugin does with a setting, besides what the kind of its row says. */
export type Trait =
  /** Every check reads it from the file. An `--override` must agree with the file, unless the setting is `overridable`. */
  | "checked"
  /** Quorate uses the value of an `--override`, as Kafka does, or does not depend on that value. */
  | "overridable"
  /** It gives a controller its id, roles, addresses or directories. A join replaces it in Kafka's sample. */
  | "placing"
  /** It names hosts, which show whether a file is still a sample. */
  | "address"
  /** It differs after a join, or is compared elsewhere. So it is left out of the settings before and after a change. */
  | "uncompared"
  /** It needs files or passwords that only an operator can provide. */
  | "credential"
  /** Kafka reads it, although its documentation does not list it. */
  | "unlisted"
  /** On a combined node, it also decides how the broker treats its topics. */
  | "alsoOfBroker"
  /** A broker does not start with it, unless its operator has installed a plugin. */
  | "needsPlugin"
  /** It cannot be copied, so a node does not join without it if all voters have it. */
  | "required";

export type KafkaRow = SettingRow<Trait>;
