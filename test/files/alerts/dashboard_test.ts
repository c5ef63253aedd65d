/** The queries of the Grafana dashboard, parsed with Prometheus' own grammar, against a file that Quorate has written. */
import assert from "node:assert/strict";
import { parser } from "@prometheus-io/lezer-promql";
import { metricsText, samplesIn, updated, withBackups } from "../../../src/alerts/metrics.ts";
import { working } from "../../../src/model/problems/protection.ts";
import dashboard from "../../../examples/prometheus/grafana-dashboard.json" with { type: "json" };
import { runs } from "../../unit/report/samples.ts";
import { summaryOf } from "../../unit/alerts/receiver.ts";

const refused = summaryOf(runs.refused, "a");
const afterRun = updated(new Map(), [{
  ...refused,
  seen: { ...refused.seen ?? assert.fail(), manageable: { n1: true }, expiries: { n1: { ca: 1 } } },
  protections: [{ name: "spares", ...working(""), spares: { ready: ["n4"], inUse: [] } }],
}], ["a"]);
const backups = { newestMs: 1, verifiedMs: 1, copies: [{ url: "s3://b", takenMs: 1 }], problems: [] };
const file = metricsText(withBackups(afterRun, new Map([["a", backups]])), "1", "/q.prom");
const exported = [...samplesIn(file).keys()].map((key) => ({
  name: key.slice(0, key.indexOf("{")),
  labels: new Map([...key.matchAll(/(\w+)="([^"]*)"/g)].map(([, label = "", value = ""]) => [label, value])),
}));

/** Returns the reasons why a query would show no data, or a wrong legend. */
function faultsOf(expr: string, legend = ""): readonly string[] {
  const query = expr.replaceAll("$service", "a").replaceAll("$__rate_interval", "5m");
  const text = ({ from, to }: { readonly from: number; readonly to: number }): string =>
    query.slice(from, to);
  const faults: string[] = [];
  const labels = new Set<string>();
  const groupings: string[][] = [];
  parser.parse(query).iterate({
    enter({ type, node }): void {
      if (type.isError) faults.push("syntax error");
      if (type.name === "GroupingLabels") groupings.push(node.getChildren("LabelName").map(text));
      if (type.name !== "VectorSelector") return;
      const name = text(node.getChild("Identifier") ?? node);
      const series = exported.filter((one) => one.name === name);
      if (series.length === 0) return void faults.push(`no metric ${name}`);
      for (const one of series) for (const label of one.labels.keys()) labels.add(label);
      for (const matcher of node.getChild("LabelMatchers")?.getChildren("UnquotedLabelMatcher") ?? []) {
        const [, label = "", operator, values = ""] = /^(\w+)(\W+)"(.*)"$/.exec(text(matcher)) ?? [];
        const known = series.flatMap((one) => one.labels.get(label) ?? []);
        if (known.length === 0) faults.push(`${name} has no label ${label}`);
        else if (operator?.startsWith("=")) {
          faults.push(...values.split("|").filter((v) => !known.includes(v)).map((v) => `no ${label} ${v}`));
        }
      }
      const isCounter = file.includes(`# TYPE ${name} counter`);
      if (isCounter !== (node.parent?.name === "MatrixSelector")) faults.push(`wrong type of ${name}`);
    },
  });
  const shown = [...legend.matchAll(/\{\{(\w+)\}\}/g)].map(([, label = ""]) => label);
  return [
    ...faults,
    ...groupings.flat().filter((label) => !labels.has(label)).map((label) => `cannot group by ${label}`),
    ...shown.filter((label) => !(groupings[0] ?? [...labels]).includes(label)).map((l) =>
      `no ${l} for the legend`
    ),
  ];
}

Deno.test("each query of the dashboard reads metrics, labels and values that Quorate exports", () => {
  for (const { title, targets } of dashboard.panels) {
    assert.ok(targets.length > 0, title);
    for (const { expr, legendFormat } of targets) {
      assert.deepEqual(faultsOf(expr, legendFormat), [], expr);
      assert.doesNotMatch(expr, /quorate_\w+\b(?!\{service=~"\$service")/, "it follows the chosen services");
    }
  }
  const { query = "" } = dashboard.templating.list.find(({ name }) => name === "service") ?? {};
  assert.deepEqual(faultsOf(query.replace(/^label_values\((.*), (\w+)\)$/, "count by ($2) ($1)")), []);
});

Deno.test("the check of the dashboard finds each kind of wrong query", () => {
  for (
    const [expr, legend, fault] of [
      ["sum(quorate_voters", "", "syntax error"],
      ["quorate_members", "", "no metric quorate_members"],
      ['quorate_voters{node="n1"}', "", "quorate_voters has no label node"],
      ['quorate_run_outcome{outcome=~"failed|lost"}', "", "no outcome lost"],
      ["rate(quorate_voters[5m])", "", "wrong type of quorate_voters"],
      ["quorate_runs_total", "", "wrong type of quorate_runs_total"],
      ["sum by (node) (quorate_voters)", "", "cannot group by node"],
      ["sum by (service) (quorate_node_manageable)", "{{node}}", "no node for the legend"],
    ] as const
  ) assert.deepEqual(faultsOf(expr, legend), [fault]);
});
