/**
 * Reads how the unit of a controller starts Kafka: with which properties, and after which `format` command.
 *
 * @module
 */
import { advise, type Asks, type HostNode, NO_RESTART, outputOf } from "quorate";
import type { Format, Unsupported } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { kafkaKraftSettings as table } from "../settings/table.ts";

/** A variable of a shell or of systemd, whose value is unknown. */
export const VARIABLE = /[$%]/;

/**
 * Finds the `format` command of a unit. A script may keep its flags in variables, so a flag counts anywhere
 * in the script. The most dangerous flag is reported.
 */
export function formatIn({ command }: Asks): Format | undefined {
  const lines = outputOf(command)?.split("\n") ?? [];
  const at = lines.indexOf("format");
  if (at < 0) return undefined;
  const flags = ["--standalone", "--initial-controllers", "--no-initial-controllers"];
  return {
    source: lines.slice(0, at).findLast((line) => line.startsWith("# "))?.slice(2) ?? "the unit",
    flag: flags.find((flag) => lines.includes(flag)),
  };
}

/** What a controller does at a start on an empty disk. Without a flag, `format` succeeds only for a voter of a static quorum. */
export function emptyStart(format: Format | undefined, isStatic: boolean) {
  if (format === undefined) {
    return { does: "exits", why: "Kafka refuses an empty disk, and its unit formats none" } as const;
  }
  const { source, flag } = format;
  const runs = `${source} runs \`format${flag ? ` ${flag}` : ""}\` before the start`;
  if (flag === "--standalone") {
    return { does: "foundsCluster", why: `${runs}, which makes an empty disk a second cluster` } as const;
  }
  if (flag === "--initial-controllers" || isStatic) {
    return { does: "votes", why: `${runs}, so after a lost disk the node votes with an empty log` } as const;
  }
  return { does: "exits", why: `${runs}, which gives an empty disk no vote` } as const;
}

/** The keys after `--override`. Values are included only for the keys that the check reads. */
export function overridesIn(asks: Asks): ReadonlyMap<string, string | undefined> {
  const text = (outputOf(asks.arguments) || outputOf(asks.command) || "").replaceAll("\0", "\n");
  const found = text.matchAll(/--override[=\s]+["']?([\w.-]+)(?:=(.*))?/g);
  return new Map(found.map(([, key = "", value]) => [key, value] as const));
}

/** Quorate reads and edits the properties file, so Kafka must use that file. The values that matter must not be overridden. */
export function otherCommand(
  node: HostNode,
  asks: Asks,
  settings: Readonly<Record<string, string>>,
  options: KafkaKraftOptions,
): Unsupported | undefined {
  const running = outputOf(asks.arguments)?.split("kafka.Kafka\0")[1]?.split("\0")[0];
  const command = outputOf(asks.command);
  const unit = `${options.unit} on ${node.name}`;
  if (running === undefined && command === undefined) {
    const evidence = `the command line of ${unit} could not be read, or is not Kafka's`;
    return { what: "unreadable", evidence, unblock: advise({ check: "`unit` under `options:`" }) };
  }
  // A script may compute the path. A node has a latch only after a check has seen the path in its process.
  const usesFile = running !== undefined
    ? running === options.config || asks["same-config"] !== undefined
    : !command?.trim() || command.includes(options.config) ||
      (asks.latch?.code === 0 && !command.includes("other-file"));
  if (!usesFile) {
    const evidence = `${unit} does not start Kafka with ${options.config}, so its settings are unknown`;
    return {
      what: "commandLine",
      evidence,
      unblock: advise({ set: `\`config\` under \`options:\` to ${running ?? "its file"}` }),
    };
  }
  const contradictsFile = ([key, value]: readonly [string, string | undefined]): boolean => {
    const mustMatch = table.hasTrait(key, "checked") && !table.hasTrait(key, "overridable");
    return mustMatch && value !== undefined && !VARIABLE.test(value) && value !== settings[key];
  };
  const [key, value] = [...overridesIn(asks)].find(contradictsFile) ?? [];
  return key === undefined ? undefined : {
    what: "commandLine",
    evidence: `${unit} starts Kafka with --override ${key}, but Quorate uses the value in ${options.config}`,
    unblock: advise({ write: [`${key}=${value}`, "that file too"] }, NO_RESTART),
  };
}
