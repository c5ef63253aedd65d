/**
 * Generates docs/config.md from the schema that validates the config.
 *
 * @module
 */
import { configFormat } from "../../src/manager/registry.ts";
import { MAX_MIB, MAX_TOKENS } from "../../src/config/size_limit.ts";
import { candidates } from "../../src/config/find_file.ts";
import { type Part, reference } from "../../src/config/reference.ts";
import { MAX_PROBLEMS } from "../../src/config/source_positions.ts";
import { code, row } from "./markdown.ts";

export function configPage(): string {
  const [file, ssh, lock, node, service, policy, ...options] = reference(configFormat).map(table);

  const places = candidates({ env: { HOME: "~", XDG_CONFIG_HOME: "$XDG_CONFIG_HOME" } }).map((c) =>
    code(c.path)
  );
  return [
    "# The config",
    "<!-- Made by `deno task docs` from the schema in src/config. -->",
    "The config is one YAML file, such as [this example](../examples/quorate.yaml), or [a folder](unattended.md#manage-several-clusters) of them. `quorate explain KEY` prints an entry of this page, and " +
    "`quorate schema` the JSON Schema for editors.",
    `Quorate takes the first of these: \`-c FILE\`, \`$QUORATE_CONFIG\`, ${places.join(", ")}.`,
    "`quorate validate` contacts no host. It prints what Quorate will do without an operator, and warns of settings without effect " +
    "and of missing files. A mistake that breaks only one feature, such as a mistyped age key, is an error for `validate` " +
    "(exit code 78) and a warning for `plan` and `edit`, and does not stop repairs. `--effective` prints all defaults, and hides " +
    "the webhook's path, shell commands, the arguments of programs, and values whose names end in a word such as `password`.",
    "A duration is a whole number with a unit: `500ms`, `5s`, `10m`, `1h`, `7d`. A name consists of letters, digits, `.`, " +
    "`_` and `-`, and starts with a letter or digit. A version may start with `v`. Unknown keys are errors, except top-level " +
    "keys that start with `x-`, for YAML anchors.",
    `A file may have up to ${MAX_MIB} MiB and ${
      MAX_TOKENS.toLocaleString("en")
    } YAML tokens, which is about 7,000 services. A folder may have any number of files. Quorate reports its first ${MAX_PROBLEMS} errors, and as many warnings.`,

    "## A truncated file",
    "A YAML file that has lost its end is often still valid. So end the file with the line `# end`, as `quorate init` does. " +
    "Quorate compares each file with the one that a run has last accepted, and treats it as unconfirmed in two cases, " +
    "whatever else has changed:",
    "- It has lost the line `# end`.\n" +
    "- Its last line is not `# end`, and the last keys or members of the accepted file are gone, with nothing in their place.",
    "Lines after `# end` are valid. If they set limits or members, and the file loses them all, it is unconfirmed too. So move " +
    "`# end` to the end.",
    "While a file is unconfirmed, Quorate sends an alert, and begins no planned change. It repairs the accepted members " +
    "within the accepted limits, and only checks a new service. To confirm the file, save it with `quorate edit`, run " +
    "`quorate apply --config-complete`, or append `# end`. A new state directory has no accepted file to compare with.",

    "## The file",
    file,
    "## ssh",
    "Defaults come from ssh_config.",
    ssh,
    "## lock",
    "For two or more management nodes: see [Unattended operation](unattended.md#run-two-or-more-management-nodes).",
    lock,
    "## nodes.NAME",
    node,
    "## services.NAME",
    service,
    "### policy",
    policy,
    ...options,
  ].join("\n\n");
}

/**
 * Returns the table of one part of the config. An option that an earlier plugin also has is only named, not
 * described again.
 */
function table({ plugin, keys }: Part, index: number, parts: readonly Part[]): string {
  const firstWith = (key: Part["keys"][number]): string | undefined =>
    parts.slice(0, index).find((part) => part.keys.some((other) => line(other) === line(key)))?.plugin;
  const { own = [], ...shared } = Object.groupBy(keys, (key) => firstWith(key) ?? "own");
  return [
    ...(plugin === undefined ? [] : [`### options of ${plugin}\n`]),
    row("key", "value", "default", "meaning"),
    row("---", "---", "---", "---"),
    ...own.map(line),
    ...Object.entries(shared).map(([other, same = []]) =>
      `\nAs for [${other}](#options-of-${other}): ${same.map(({ name }) => code(name)).join(", ")}.`
    ),
  ].join("\n");
}

const line = (key: Part["keys"][number]): string => row(code(key.name), key.value, key.default, key.about);
