/**
 * The value of a YAML document, and the node behind each part of it, in linear time.
 *
 * The `yaml` package compares each key with all keys before it, and searches the document for each alias. So it only
 * parses here: duplicate keys, aliases and merge keys are handled in this file.
 *
 * @module
 */
import {
  type Alias,
  type CollectionTag,
  CST,
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  Lexer,
  type Node,
  type Pair,
  parseDocument,
  type YAMLMap,
} from "yaml";

/** `!!omap` is read as the list that it is written as: the package's own tag takes quadratic time. */
const OMAP: CollectionTag = { tag: "tag:yaml.org,2002:omap", collection: "seq", default: false };

/** The lexer inserts these between the tokens of the text. */
const MARKERS: readonly string[] = [CST.DOCUMENT, CST.FLOW_END, CST.SCALAR];

/**
 * Whether the text has more than this number of tokens. A token is a key, a value, a comment, a punctuation mark, a line break,
 * or a run of spaces. Unlike the parser, the lexer keeps none of them in memory.
 */
export function exceedsTokens(text: string, most: number): boolean {
  if (text.length <= most) return false;
  let count = 0;
  for (const token of new Lexer().lex(text)) {
    if (!MARKERS.includes(token) && ++count > most) return true;
  }
  return false;
}

/** Parses without looking for duplicate keys. Throws if the nesting exhausts the stack. */
export function parseYaml(text: string): Document.Parsed {
  // Each syntax error is an Error. With their stack traces, a file of nothing but errors would exhaust the heap.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    const doc = parseDocument(text, {
      merge: true,
      prettyErrors: false,
      stringKeys: true,
      uniqueKeys: false,
      customTags: (tags) => [OMAP, ...tags],
      logLevel: "error",
    });
    // yq writes each merge key as `!!merge <<`.
    doc.errors = doc.errors.filter(({ code, pos }) =>
      code !== "NON_STRING_KEY" || !text.startsWith("!!merge <<", pos[0])
    );
    return doc;
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** All nodes in the order of the text, each collection before its content. */
export function* nodesOf(doc: Document.Parsed): Generator<Node> {
  const open: unknown[] = [doc.contents];
  while (open.length > 0) {
    const node = open.pop();
    if (isNode(node)) yield node;
    if (isSeq(node)) { for (const item of node.items.toReversed()) open.push(item); }
    if (isMap(node)) { for (const { key, value } of node.items.toReversed()) open.push(value, key); }
  }
}

/** A value, and its key if it is in a map. */
interface Entry {
  readonly key?: Node;
  readonly value: Node | undefined;
}

/** Why a document has no value: a `<<` that merges no map, or aliases that expand too far. */
export class Unreadable extends Error {
  override readonly name = "Unreadable";
  constructor(readonly why: "merge" | "aliases", readonly node: Node | undefined) {
    super(why);
  }
}

/** The most values that aliases may add to those in the file. That allows 300 for each of 3,000 services. */
const ALIASED_VALUES = 1_000_000;
/** For that limit, a text counts as one more value for every so many of its characters. */
const CHARACTERS = 64;

interface Converted {
  readonly value: unknown;
  /** The number of values that it contains, with aliases expanded. */
  readonly size: number;
}

export class Tree {
  /** The keys that occur a second time in the same map. */
  readonly duplicates: Node[] = [];
  /** Aliases without an anchor before them. */
  readonly lost: Alias[] = [];
  readonly #doc: Document.Parsed;
  readonly #aliased = new Map<Alias, Node>();
  /** The converted values of the nodes that have an anchor. "open": the node itself is still being converted. */
  readonly #converted = new Map<Node, Converted | "open">();
  readonly #entries = new Map<Node, ReadonlyMap<unknown, Entry>>();
  #expanded = 0;

  constructor(doc: Document.Parsed) {
    this.#doc = doc;
    const anchors = new Map<string, Node>();
    for (const node of nodesOf(doc)) {
      if (isMap(node)) this.#findDuplicates(node);
      if (!isAlias(node)) {
        if (node.anchor) anchors.set(node.anchor, node);
        continue;
      }
      const target = anchors.get(node.source);
      if (target === undefined) this.lost.push(node);
      else this.#aliased.set(node, target);
    }
  }

  /** The node that an alias stands for, or the node itself. */
  resolve(node: unknown): Node | undefined {
    if (isAlias(node)) return this.#aliased.get(node);
    return isNode(node) ? node : undefined;
  }

  /** The document as plain data. Throws {@linkcode Unreadable}. */
  value(): unknown {
    return this.#convert(this.#doc.contents).value;
  }

  /** The entry at these keys and indices. Only after {@linkcode value} has succeeded. */
  find(place: readonly (string | number)[]): Entry | undefined {
    let found: Entry | undefined = { value: this.#doc.contents ?? undefined };
    for (const step of place) {
      const node: Node | undefined = this.resolve(found?.value);
      const item: unknown = isSeq(node) && typeof step === "number" ? node.items[step] : undefined;
      if (isMap(node)) found = this.#entriesOf(node).get(step);
      else found = isNode(item) ? { value: item } : undefined;
    }
    return found;
  }

  /** Whether the entry at this place is one part of a value in braces that a comma has split, as in `{ days: Sat,Sun }`. */
  isSplitAtComma(place: readonly (string | number)[]): boolean {
    const map = this.resolve(this.find(place.slice(0, -1))?.value);
    if (!isMap(map) || !map.flow) return false;
    const key = this.find(place)?.key;
    const at = map.items.findIndex((pair) => pair.key === key);
    // An entry without a colon has no value node.
    return at >= 0 && map.items.slice(Math.max(1, at), at + 2).some(({ value }) => value === null);
  }

  #findDuplicates({ items }: YAMLMap): void {
    const seen = new Set<unknown>();
    for (const { key } of items) {
      if (!isScalar(key)) continue;
      if (seen.has(key.value)) this.duplicates.push(key);
      seen.add(key.value);
    }
  }

  #convert(node: unknown): Converted {
    if (isAlias(node)) return this.#expand(node);
    if (!isNode(node)) return { value: null, size: 1 };
    if (!node.anchor) return this.#content(node);
    this.#converted.set(node, "open");
    const converted = this.#content(node);
    this.#converted.set(node, converted);
    return converted;
  }

  /** An alias inside its own anchor has no value. */
  #expand(alias: Alias): Converted {
    const target = this.resolve(alias);
    const known = target && (this.#converted.get(target) ?? this.#convert(target));
    if (known === undefined || known === "open") return { value: null, size: 1 };
    this.#expanded += known.size;
    if (this.#expanded > ALIASED_VALUES) throw this.#tooMany();
    return known;
  }

  #content(node: Node): Converted {
    if (isMap(node)) return this.#map(node);
    if (isSeq(node)) {
      const items = node.items.map((item) => this.#convert(item));
      return { value: items.map(({ value }) => value), size: items.reduce((sum, { size }) => sum + size, 1) };
    }
    const value = isScalar(node) ? node.value : null;
    return { value, size: 1 + (typeof value === "string" ? value.length / CHARACTERS : 0) };
  }

  /** The map's own keys override merged ones, and the first merged map overrides later ones. */
  #map({ items }: YAMLMap): Converted {
    const entries = new Map<string, unknown>();
    let size = 1;
    for (const pair of items) {
      const key = this.#convert(pair.key);
      const one = this.#convert(pair.value);
      size += key.size + one.size - 1;
      if (!isMerge(pair)) {
        entries.set(String(key.value ?? ""), one.value);
        continue;
      }
      if (!this.#merged(pair).every(isMap)) throw new Unreadable("merge", this.resolve(pair.key));
      for (const merged of [one.value].flat()) {
        if (typeof merged !== "object" || merged === null) throw this.#tooMany();
        for (const [name, value] of Object.entries(merged)) if (!entries.has(name)) entries.set(name, value);
      }
    }
    return { value: Object.fromEntries(entries), size };
  }

  #merged({ value }: Pair): readonly (Node | undefined)[] {
    const merged = this.resolve(value);
    return isSeq(merged) ? merged.items.map((item) => this.resolve(item)) : [merged];
  }

  #entriesOf(map: YAMLMap): ReadonlyMap<unknown, Entry> {
    const known = this.#entries.get(map);
    if (known !== undefined) return known;
    const entries = new Map<unknown, Entry>();
    this.#entries.set(map, entries);
    for (const pair of map.items) {
      const { key, value } = pair;
      if (isMerge(pair)) {
        for (const merged of this.#merged(pair).filter(isMap)) {
          for (const [name, entry] of this.#entriesOf(merged)) {
            if (!entries.has(name)) entries.set(name, entry);
          }
        }
      } else if (isScalar(key)) entries.set(key.value, { key, value: isNode(value) ? value : undefined });
    }
    return entries;
  }

  #tooMany(): Unreadable {
    return new Unreadable("aliases", this.#aliased.keys().next().value);
  }
}

const isMerge = ({ key }: Pair): boolean => isScalar(key) && key.type === "PLAIN" && key.value === "<<";
