/**
 * Each key of the config with its values and its default, as data: for docs/config.md and for `quorate explain`.
 *
 * @module
 */
import { DURATION } from "../model/text/duration.ts";
import type { ConfigFormat } from "./format.ts";
import { configJsonSchema } from "./json_schema.ts";

interface Key {
  /** The path within its part, such as `backup.keep`. */
  readonly name: string;
  /** The accepted values, in words: "duration", "`true` or `false`". */
  readonly value: string;
  /** "needed", a value in backticks, or "". */
  readonly default: string;
  readonly about: string;
}

/** The keys of one part of the file. */
export interface Part {
  /** The path of this part in the file: "", `nodes.NAME` or `services.NAME.policy`. */
  readonly place: string;
  /** The plugin whose options these are. */
  readonly plugin?: string;
  readonly keys: readonly Key[];
}

/** The JSON Schema keywords that the config's schema uses. */
interface Schema {
  readonly type?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly pattern?: string;
  readonly items?: Schema;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: boolean | Schema;
  readonly anyOf?: readonly Schema[];
  readonly description?: string;
  readonly default?: unknown;
}

/** All keys, part by part. */
export function reference(format: ConfigFormat): readonly Part[] {
  const file: Schema = configJsonSchema(format);
  const node = inner(file.properties?.["nodes"]);
  const services = inner(file.properties?.["services"]).anyOf ?? [];
  const [service = {}] = services;
  const { options: _, policy = {}, ...own } = service.properties ?? {};
  const properties = {
    ...own,
    plugin: { ...own["plugin"], anyOf: services.flatMap((s) => s.properties?.["plugin"] ?? []) },
    options: { type: "object", description: "The options of its plugin." },
    policy: { type: "object", description: policy.description ?? "" },
  };
  return [
    { place: "", keys: keysOf(file) },
    { place: "ssh", keys: keysOf(file.properties?.["ssh"]) },
    { place: "lock", keys: keysOf(file.properties?.["lock"]) },
    { place: "nodes.NAME", keys: keysOf(node) },
    { place: "services.NAME", keys: keysOf({ ...service, properties }) },
    { place: "services.NAME.policy", keys: keysOf(policy) },
    ...services.map(({ properties: { plugin, options } = {} }): Part => ({
      place: "services.NAME.options",
      plugin: String(plugin?.const ?? "PLUGIN"),
      keys: keysOf(options),
    })),
  ];
}

/** The schema of each value of a map. */
const inner = (map: Schema | undefined): Schema =>
  typeof map?.additionalProperties === "object" ? map.additionalProperties : {};

/** These keys are parts of their own, so the list of their parent does not include their subkeys. */
const SEPARATE_PARTS = ["ssh", "lock"];

function keysOf(schema: Schema = {}, above = ""): readonly Key[] {
  return Object.entries(schema.properties ?? {}).flatMap(([key, one]) => {
    const name = `${above}${key}`;
    const map = [one, ...one.anyOf ?? []].find((s) => s.properties !== undefined);
    const needed = schema.required?.includes(key) === true;
    const about = one.description ?? one.anyOf?.map((s) => s.description).join(" Or: ") ?? "";
    return [
      { name, value: valueOf(one), default: needed ? "needed" : defaultOf(one), about },
      ...(map === undefined || SEPARATE_PARTS.includes(key) ? [] : keysOf(map, `${name}.`)),
    ];
  });
}

const defaultOf = ({ default: value }: Schema): string =>
  value === undefined || typeof value === "object" ? "" : `\`${JSON.stringify(value).replaceAll('"', "")}\``;

function valueOf(schema: Schema): string {
  if (schema.anyOf !== undefined) return schema.anyOf.map(valueOf).join(" or ");
  if (schema.const !== undefined) return `\`${schema.const}\``;
  if (schema.enum !== undefined) return schema.enum.map((one) => `\`${one}\``).join(" or ");
  switch (schema.type) {
    case "string":
      if (schema.pattern === DURATION.source) return "duration";
      return schema.pattern?.startsWith("^\\/") ? "absolute path" : "text";
    case "integer":
      return schema.minimum === undefined || schema.maximum === undefined
        ? "whole number"
        : `whole number, ${schema.minimum} to ${schema.maximum}`;
    case "boolean":
      return "`true` or `false`";
    case "array":
      return schema.items?.enum === undefined
        ? "list"
        : `list of ${schema.items.enum.map((one) => `\`${one}\``).join(", ")}`;
    default:
      return "map";
  }
}
