/**
 * A config with its defaults filled in and its secrets hidden, as `validate --effective` prints it.
 *
 * @module
 */
import type * as v from "valibot";
import { Document, isCollection } from "yaml";
import { type BackupPolicy, RETENTION_DEFAULTS, wantsDefaultBackups } from "../model/policy/backup_policy.ts";
import type { Config, ServiceConfig } from "./config.ts";
import type { ConfigFormat, PolicySection } from "./format.ts";
import { fileSchema, nodeSchema, serviceSchema } from "./schema.ts";
import { hideSecrets } from "./secrets.ts";
import { isMap, type Shape } from "./unknown_keys.ts";

type Written = Readonly<Record<string, unknown>>;

/** One YAML document, which is a valid config again. */
export function effectiveText(config: Config, { sections }: ConfigFormat): string {
  const written = mapOf(config.written?.document);
  const [nodes, services] = [mapOf(written.nodes), mapOf(written.services)];
  const effective = {
    ...mapOf(withDefaults(fileSchema(nodeSchema, serviceSchema(sections, undefined)), written)),
    nodes: Object.fromEntries(config.nodes.map(({ name, host, address }) => [
      name,
      { host, address, ...mapOf(nodes[name]) },
    ])),
    services: Object.fromEntries(
      config.services.map((one) => [one.name, effectiveService(sections, one, mapOf(services[one.name]))]),
    ),
  };
  const document = new Document(hideSecrets(effective), { aliasDuplicateObjects: false });
  for (const { name, policy } of config.services.filter(hasDefaultBackups)) {
    const backup = document.getIn(["services", name, "policy", "backup"]);
    if (isCollection(backup)) backup.commentBefore = defaultBackupsComment(policy.backup || {});
  }
  return `# ${JSON.stringify(config.path)} with its defaults. Secrets are replaced with HIDDEN.\n` +
    "# Relative paths start at the folder of that file. SSH settings that are left out come from ssh_config.\n" +
    document.toString({ lineWidth: 0 });
}

/** These defaults are a comment, because no value of `every` or `retain` has the same effect as leaving that key out. */
function defaultBackupsComment({ retain }: Pick<BackupPolicy, "retain">): string {
  const schedule =
    " every: by default, one backup a day, on this machine, which is neither verified nor copied";
  if (retain !== undefined) return schedule;
  const { last, daily, weekly } = RETENTION_DEFAULTS;
  return `${schedule}\n retain: by default, { last: ${last}, daily: ${daily}, weekly: ${weekly} }, or fewer if the disk is short`;
}

const hasDefaultBackups = ({ plugin, policy }: ServiceConfig): boolean =>
  plugin.backup !== undefined && wantsDefaultBackups(policy);

function effectiveService(
  sections: readonly PolicySection[],
  { plugin, spares, policy }: ServiceConfig,
  written: Written,
): Written {
  const own = mapOf(written.policy);
  const isScheduled = policy.backup && policy.backup.everyMs !== undefined;
  // These defaults are applied where the settings are used, so the schema does not have them.
  const expanded = {
    ...own,
    ...isScheduled && { backup: { verify: true, retain: {}, ...mapOf(own.backup) } },
    ...own.defrag === true && { defrag: {} },
  };
  const service = mapOf(withDefaults(serviceSchema(sections, plugin), { ...written, policy: expanded }));
  const omitted = [
    // Without spares, these two keys have no effect, and `validate` would warn about them.
    ...spares === undefined ? ["replaceAfter", "replaceLimit"] : [],
    // An explicit `false` also turns off the replacement by an edited line, which the default does not.
    ...own.removeUnfenced === undefined ? ["removeUnfenced"] : [],
  ];
  const shown = Object.entries(mapOf(service.policy)).filter(([key]) => !omitted.includes(key));
  return { ...service, policy: Object.fromEntries(shown) };
}

/** Values stay as they are written: a duration is not turned into milliseconds. Keys that the schema lacks are dropped. */
function withDefaults(schema: v.GenericSchema, value: unknown): unknown {
  const { wrapped, options, entries, value: each, default: fallback }: Shape = schema;
  if (wrapped !== undefined) return withDefaults(wrapped, value ?? fallback);
  if (!isMap(value)) return value;
  const map = options?.find((one: Shape) => one.entries !== undefined);
  if (map !== undefined) return withDefaults(map, value);
  if (entries !== undefined) {
    return Object.fromEntries(
      Object.entries(entries).map(([key, inner]) => [key, withDefaults(inner, value[key])])
        .filter(([, filled]) => filled !== undefined),
    );
  }
  return each === undefined
    ? value
    : Object.fromEntries(Object.entries(value).map(([key, one]) => [key, withDefaults(each, one)]));
}

const mapOf = (value: unknown): Written => isMap(value) ? value : {};
