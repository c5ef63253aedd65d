/**
 * How a plugin declares its `options:`. The declaration is plain data. The config parser, its error messages and the JSON
 * Schema for editors are all made from it.
 *
 * @module
 */

interface About {
  /** One sentence for editors and error messages. */
  readonly doc: string;
  /** The sibling option that must be given wherever this one is (a certificate needs its key). */
  readonly needs?: string;
  /** A resource that two services on one node, or two options of one service, must not share. */
  readonly exclusive?: "unit" | "path" | "port";
  /** It may differ between nodes: under `nodeOptions:`, or with `{node}` in a text. See `per_node.ts`. */
  readonly perNode?: true;
}

/** An option with a default always has a value, and a required option must be in the config. Any other option may be absent. */
type Presence<T> =
  | { readonly default: T; readonly required?: never }
  | { readonly default?: never; readonly required?: boolean };

export type OptionSpec =
  & About
  & (
    /** Text without control characters; `pattern` is a regular expression, `example` what to show when it fails. */
    | { readonly kind: "string"; readonly pattern?: string; readonly example?: string } & Presence<string>
    /** An absolute path on the node. `example` is shown in the config that `init` writes. */
    | { readonly kind: "path"; readonly example?: string } & Presence<string>
    | { readonly kind: "integer"; readonly min?: number; readonly max?: number } & Presence<number>
    | { readonly kind: "boolean" } & Presence<boolean>
    /** Written as `500ms`, `5s`, `10m` or `1h`, also as the default; read in milliseconds. `example` is shown in the config that `init` writes. */
    | { readonly kind: "duration"; readonly example?: string } & Presence<string>
    /**
     * A map of texts by name. `keys` is a regular expression for the names, and `example` a valid name for the error message.
     * `values` and `valueExample` are the same for the texts.
     */
    | {
      readonly kind: "map";
      readonly keys?: string;
      readonly example?: string;
      readonly values?: string;
      readonly valueExample?: string;
      /** What `init` writes, for the nodes n1 to n3, if a new cluster cannot start without it. */
      readonly sample?: Readonly<Record<string, string>>;
    }
      & Presence<Readonly<Record<string, string>>>
    /** A list of at least one text. */
    | { readonly kind: "list" } & Presence<readonly string[]>
    /** Nested options. The group may be absent as a whole. */
    | {
      readonly kind: "group";
      readonly options: OptionsSpec;
      /** Exactly one of these options must be given. */
      readonly oneOf?: readonly string[];
      readonly default?: never;
      readonly required?: never;
    }
  );

export type OptionsSpec = { readonly [name: string]: OptionSpec };

interface Kinds {
  readonly string: string;
  readonly path: string;
  readonly integer: number;
  readonly boolean: boolean;
  readonly duration: number;
  readonly list: readonly string[];
  readonly map: Readonly<Record<string, string>>;
}
type ValueOf<O extends OptionSpec> = O extends { readonly kind: keyof Kinds } ? Kinds[O["kind"]]
  : O extends { readonly options: infer S extends OptionsSpec } ? OptionsOf<S>
  : never;
type AlwaysPresent = { readonly default: unknown } | { readonly required: true };

/** The type of the options that were parsed with the spec `S`. */
export type OptionsOf<S extends OptionsSpec> =
  & { readonly [K in keyof S as S[K] extends AlwaysPresent ? K : never]: ValueOf<S[K]> }
  & { readonly [K in keyof S as S[K] extends AlwaysPresent ? never : K]?: ValueOf<S[K]> };

/** Options that were parsed with any spec. */
export type Options = { readonly [name: string]: OptionValue | undefined };
export type OptionValue = string | number | boolean | readonly string[] | Options;

export const isOptions = (value: OptionValue | undefined): value is Options =>
  typeof value === "object" && !Array.isArray(value);

/** Whether a value has the type that parsing with this spec gives. */
export function areOptionsOf<S extends OptionsSpec>(spec: S, value: unknown): value is OptionsOf<S> {
  if (typeof value !== "object" || value === null) return false;
  const given = new Map<string, unknown>(Object.entries(value));
  return Object.entries(spec).every(([name, option]) => {
    const field = given.get(name);
    if (field === undefined) return option.default === undefined && option.required !== true;
    switch (option.kind) {
      case "string":
      case "path":
        return typeof field === "string";
      case "integer":
      case "duration":
        return typeof field === "number";
      case "boolean":
        return typeof field === "boolean";
      case "list":
        return Array.isArray(field) && field.every((text) => typeof text === "string");
      case "map":
        return typeof field === "object" && field !== null &&
          Object.values(field).every((text) => typeof text === "string");
      case "group":
        return areOptionsOf(option.options, field);
    }
  });
}
