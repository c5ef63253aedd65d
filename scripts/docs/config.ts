/**
 * docs/config.md, made of the very schema that reads the file.
 *
 * @module
 */
import { configFormat } from "../../src/manager/registry.ts";
import { MAX_MIB } from "../../src/config/size_limit.ts";
import { candidates } from "../../src/config/find_file.ts";
import { type Part, reference } from "../../src/config/reference.ts";
import { MAX_PROBLEMS } from "../../src/config/source_positions.ts";
import { code, row } from "./markdown.ts";

export async function configPage(): Promise<string> {
  const [file, ssh, lock, node, service, policy, ...options] = reference(configFormat).map(table);
  const example = await Deno.readTextFile(new URL("../../examples/quorate.yaml", import.meta.url));
  const places = candidates({ env: { HOME: "~", XDG_CONFIG_HOME: "$XDG_CONFIG_HOME" } }).map((c) =>
    code(c.path)
  );
  return [
    "# The config",
    "<!-- Made by `deno task docs` from the schema in src/config. -->",
    "The config is one YAML file, or a folder of them ([fleets](fleets.md)). \`quorate init\` writes a config with comments. " +
    "\`quorate validate\` checks the config without connecting to any host. \`quorate explain KEY\` prints this page's entry for a " +
    "key. \`quorate schema\` prints the JSON Schema for editors.",
    `Quorate takes the first of these: \`-c FILE\`, \`$QUORATE_CONFIG\`, ${places.join(", ")}.`,
    "`validate` prints what Quorate will do without an operator. It warns of settings that have no effect, and of files that are " +
    "missing on this machine. A mistake that breaks only one feature, such as a mistyped age key, is an error for `validate` " +
    "(exit code 78) and a warning for `plan` and `edit`. It does not keep `apply` from repairing the cluster.",
    "A duration is a whole number with a unit: `500ms`, `5s`, `10m`, `1h`, `7d`. A name consists of letters, digits, `.`, " +
    "`_` and `-`, and starts with a letter or digit. Unknown keys are errors. Top-level keys that start with \`x-\` are allowed, so that you can keep YAML anchors there.",
    `A file may have up to ${MAX_MIB} MiB, which is room for about 20,000 services. For a larger fleet, use a folder of config files. ` +
    `Quorate reports the first ${MAX_PROBLEMS} errors of a file, and as many warnings.`,
    "A version may start with `v`. Relative paths in \`archives\` are resolved from the folder that contains the config. \`quorate plan\` checks that each " +
    "archive exists and matches its hash. A missing or damaged archive is an error (exit code " +
    "78) if the plan needs it. Otherwise it is a warning.",
    `\`\`\`yaml\n${example.trimEnd()}\n\`\`\``,
    "## The file",
    file,
    "## ssh",
    "Top-level \`ssh:\` settings apply to all nodes. A node's own \`ssh:\` overrides them. Defaults come from ssh_config.",
    ssh,
    "## lock",
    "For two or more management nodes: see [fleets](fleets.md).",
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

const table = ({ plugin, keys }: Part): string =>
  [
    ...(plugin === undefined ? [] : [`### options of ${plugin}\n`]),
    row("key", "value", "default", "meaning"),
    row("---", "---", "---", "---"),
    ...keys.map((key) => row(code(key.name), key.value, key.default, key.about)),
  ].join("\n");
