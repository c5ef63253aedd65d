/**
 * The playbook of any plugin as a table of phase names, which `quorate playbook FILE` prints and {@linkcode withTable} reads.
 *
 * @module
 */
import type { Plugin } from "../contract/define_plugin.ts";
import { type Cases, isCases } from "../dsl/playbook.ts";
import { type AnySpec, caseOf, type Phase, rowOf, type TableCase, tableCases } from "./table.ts";
import type { AnyPhase, Order } from "./table_steps.ts";

export type Row<P> = Order<P> | Readonly<Record<string, Order<P>>>;

/** Each entry is the name of one of the plugin's phases, or a phase of your own. */
type NamedTable = { readonly [K in TableCase]?: Row<string | Phase<K>> };

/**
 * The spec for a case that is a plain function. It has a `transfer`, so that the table does not add `elects` to the case's
 * effects.
 */
const PLAIN: AnySpec = { operations: { context: (facts) => ({ ...facts, nodes: [] }), transfer: () => [] } };

/** The rows of a playbook, and the phase that each name stands for. A case that no table has made is one phase. */
export function namedRows(playbook: Cases<never>): {
  readonly rows: ReadonlyMap<TableCase, Row<string>>;
  readonly phases: ReadonlyMap<string, AnyPhase>;
} {
  const phases = new Map<string, AnyPhase>();
  const rows = new Map<TableCase, Row<string>>();
  /** Different phases with the same name get a number. */
  function uniquePhaseName(phase: AnyPhase, wanted = phase.name || "phase"): string {
    let name = wanted;
    for (let count = 2; (phases.get(name) ?? phase) !== phase; count++) name = `${wanted}${count}`;
    phases.set(name, phase);
    return name;
  }
  const namesOf = (order: Order<AnyPhase>): Order<string> =>
    order.map((entry) =>
      typeof entry === "function" ? uniquePhaseName(entry) : entry.map((phase) => uniquePhaseName(phase))
    );
  for (const kind of tableCases) {
    const steps = playbook[kind];
    if (steps === undefined) continue;
    const lists = rowOf(steps)?.lists;
    if (lists === undefined) {
      rows.set(kind, [uniquePhaseName(steps, `${kind}Steps`)]);
      continue;
    }
    const byVariant = Object.fromEntries(lists.map(({ variant, order }) => [variant, namesOf(order)]));
    // A case without variants has a single list, under the empty name.
    rows.set(kind, byVariant[""] ?? byVariant);
  }
  return { rows, phases };
}

/** The playbook of a plugin, with these rows in place of its own. Throws TypeError for an unknown case, variant or phase. */
export function withTable({ name, playbook }: Plugin, table: NamedTable): Cases<unknown> {
  if (playbook === undefined) throw new TypeError("withTable needs what raftService or definePlugin returns");
  const { phases } = namedRows(playbook);
  function withPhases(entry: unknown): unknown {
    if (Array.isArray(entry)) return entry.map(withPhases);
    if (typeof entry === "object" && entry !== null) {
      return Object.fromEntries(Object.entries(entry).map(([variant, list]) => [variant, withPhases(list)]));
    }
    if (typeof entry !== "string") return entry;
    if (phases.has(entry)) return phases.get(entry);
    throw new TypeError(
      `${name} has no phase ${entry}; its phases are ${[...phases.keys()].sort().join(", ")}`,
    );
  }
  const cases = Object.entries(table).map(([key, row]) => {
    const kind = tableCases.find((known) => known === key);
    if (kind === undefined) {
      throw new TypeError(`there is no case ${key}; the cases are ${tableCases.join(", ")}`);
    }
    return [kind, caseOf(rowOf(playbook[kind])?.spec ?? PLAIN, kind, withPhases(row))];
  });
  const changed: unknown = Object.freeze({ ...playbook, ...Object.fromEntries(cases) });
  if (isCases(changed)) return changed;
  throw new TypeError(`the playbook of ${name} lacks a case`);
}
