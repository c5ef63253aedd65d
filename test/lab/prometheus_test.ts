/** Alerts against Debian's Alertmanager on loopback, and the example rules and dashboard against its promtool. Nothing is installed. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import dashboard from "../../examples/prometheus/grafana-dashboard.json" with { type: "json" };
import { debianPackages } from "../hosts/packages.ts";
import { sh, until } from "../hosts/process.ts";
import { metricsText, updated } from "../../src/alerts/metrics.ts";
import { add, type RunSummary } from "../../src/alerts/run_summary.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import { quorumOf } from "../../src/model/quorum/quorum.ts";
import { broken, type Protection, working } from "../../src/model/problems/protection.ts";
import { hostDown, runWith } from "../unit/alerts/receiver.ts";
import { events, runs } from "../unit/report/samples.ts";
import { furtherTest } from "./scope.ts";

const RULES = new URL("../../examples/prometheus/rules.yaml", import.meta.url).pathname;
const BACKUP = "QuorateBackupFailing";
const PROTECTION = "QuorateProtectionBroken";
const NO_SPARE = "QuorateNoSpareReady";
const MS = { timeoutMs: 120_000 };

/** A temporary folder with the files of a package. */
async function unpacked(name: string): Promise<{ readonly dir: string } & AsyncDisposable> {
  const dir = await Deno.makeTempDir({ prefix: "quorate-prometheus-" });
  await debianPackages(dir, name);
  await sh('dpkg-deb -x "$1"/*.deb "$1"', [dir], MS);
  return { dir, [Symbol.asyncDispose]: () => Deno.remove(dir, { recursive: true }) };
}

async function alertmanager(dir: string, address: string): Promise<AsyncDisposable> {
  await Deno.writeTextFile(
    `${dir}/config.yml`,
    "route: { receiver: nobody }\nreceivers: [{ name: nobody }]\n",
  );
  // Debian's build reads its templates from /usr/share, so it gets the unpacked folder there, in a namespace of its own.
  const child = new Deno.Command("unshare", {
    args: [
      ...["--mount", "sh", "-c", 'mount --bind "$0/usr/share" /usr/share && exec "$@"', dir],
      `${dir}/usr/bin/prometheus-alertmanager`,
      `--config.file=${dir}/config.yml`,
      `--storage.path=${dir}/data`,
      `--web.listen-address=${address}`,
      "--cluster.listen-address=",
    ],
    stderr: "null",
  }).spawn();
  const stop = async (): Promise<void> => {
    child.kill();
    await child.status;
  };
  const isReady = () =>
    fetch(`http://${address}/-/ready`).then(async (r) => (await r.text(), r.ok), () => false);
  await until("Alertmanager is ready", isReady, 20_000).catch(async (error) => {
    await stop();
    throw error;
  });
  return { [Symbol.asyncDispose]: stop };
}

furtherTest("Alertmanager fires, keeps and resolves the alerts of an incident", async () => {
  await using files = await unpacked("prometheus-alertmanager");
  const { dir } = files;
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const address = `127.0.0.1:${listener.addr.port}`;
  listener.close();
  const webhook = `http://${address}/api/v2/alerts`;
  const firingAfter = async (run: readonly Happening[]): Promise<readonly string[]> => {
    assert.deepEqual(await runWith(dir, { webhook, format: "alertmanager" }, run), []);
    const alerts: { labels: Record<string, string> }[] = await (await fetch(webhook)).json();
    return alerts.map(({ labels }) => `${labels["alertname"]} ${labels["service"]} ${labels["severity"]}`)
      .sort();
  };
  {
    await using _server = await alertmanager(dir, address);
    assert.deepEqual(await firingAfter(hostDown), ["QuorateProblem metadata warning"]);
  }
  await using _restarted = await alertmanager(dir, address);
  assert.deepEqual(await firingAfter(hostDown), ["QuorateProblem metadata warning"], "it is sent again");
  assert.deepEqual(await firingAfter(runs.quorumLost), [
    "QuorateProblem metadata warning",
    "QuorateQuorumLost metadata critical",
  ]);
  assert.deepEqual(await firingAfter(runs.steady), []);
  assert.deepEqual(await firingAfter(runs.converged), ["QuorateChange metadata info"]);
});

/** The series that Quorate writes if this run is repeated every minute for 40 minutes. `stalled`: it ran only once. */
function seriesOf(
  run: readonly Happening[],
  stalled: boolean,
  protections: readonly Protection[] = [],
): readonly { series: string; values: string }[] {
  const summary = events("metadata", run).reduce<RunSummary | undefined>(add, undefined);
  assert.ok(summary);
  const samples = updated(new Map(), [{ ...summary, protections }], ["metadata"]);
  return metricsText(samples, "1", "/q.prom").split("\n").filter((line) => /^quorate/.test(line)).map(
    (line) => {
      const [series = "", value] = line.split(" ");
      const values = series.includes("_timestamp_") && !series.includes("_expiry_")
        ? `0+${stalled ? 0 : 60}x40`
        : `${value}+${series.includes("_total") ? value : 0}x40`;
      return { series, values };
    },
  );
}

furtherTest("each Prometheus rule fires for its problem and for no other", async () => {
  await using files = await unpacked("prometheus");
  const seen = { event: "observed", case: "steady", state: "held", quorum: quorumOf(3, 3), ms: 1 } as const;
  const end = { event: "runEnded", outcome: "steady", changed: 0, ms: 1 } as const;
  const alarm = {
    rule: "alarm",
    evidence: "",
    unblock: "",
    reason: { kind: "refusesWrites", alarm: "NOSPACE" },
  } as const;
  const refusedEnd = { ...end, outcome: "refused" } as const;
  const pause = { rule: "S23", evidence: "", unblock: "", reason: { kind: "paused" } } as const;
  const unknown = { ...pause, rule: "S24", reason: { kind: "quorumUnknown", nodes: ["n1"] } } as const;
  const cases: readonly (readonly [readonly Happening[] | undefined, readonly string[], stalled?: true])[] = [
    [runs.steady, []],
    [runs.steady, ["QuorateNotRunning"], true],
    [undefined, ["QuorateMetricsMissing"]],
    [hostDown, ["QuorateChangeBlocked", "QuorateMemberDown"]],
    [runs.failed, ["QuorateChangeFailing"]],
    [[{ ...seen, state: "lost", quorum: quorumOf(3, 1) }, ...runs.quorumLost.slice(-1)], [
      "QuorateQuorumLost",
    ]],
    [[{ ...seen, troubles: [alarm] }, end], ["QuorateWritesRefused"]],
    [[
      { ...seen, troubles: [{ ...alarm, reason: { kind: "unstable", elections: 4, exits: 0, waitMs: 1 } }] },
      end,
    ], ["QuorateUnstable"]],
    [[{ ...seen, manageable: { n1: false } }, end], ["QuorateHostUnmanageable"]],
    [[{ ...seen, expiries: { n1: { ca: 86_400_000 } } }, end], ["QuorateCertificateExpiring"]],
    [[{ ...seen, expiries: { n1: { ca: 4e12 } } }, end], []],
    [[seen, { event: "refused", refusals: [{ ...pause, actionable: false }] }, refusedEnd], []],
    [[seen, { event: "refused", refusals: [pause] }, refusedEnd], ["QuorateChangeBlocked"]],
    [[{ ...seen, state: "unknown" }, { event: "refused", refusals: [unknown] }, refusedEnd], [
      "QuorateChangeBlocked",
      "QuorateQuorumLost",
    ]],
  ];
  const testOf = (series: ReturnType<typeof seriesOf>, firing: readonly string[]) => ({
    interval: "1m",
    input_series: series,
    promql_expr_test: [{
      expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: "35m",
      exp_samples: firing.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
    }],
  });
  const tests = cases.map(([run, firing, stalled = false]) =>
    testOf(run === undefined ? [] : seriesOf(run, stalled), firing)
  );
  const problem = { subject: "", rule: "node", evidence: "", unblock: "" } as const;
  const ofProtections: readonly (readonly [Protection, readonly string[]])[] = [
    [{ name: "ca", ...working("") }, []],
    [{ name: "ca", ...broken("", [problem]) }, [PROTECTION]],
    [{ name: "spares", ...working(""), spares: { ready: ["n4"], inUse: [] } }, []],
    [{ name: "spares", ...broken("", [problem]), spares: { ready: ["n4"], inUse: [] } }, [PROTECTION]],
    [{ name: "spares", ...broken("", [problem]), spares: { ready: [], inUse: [] } }, [NO_SPARE]],
    // Copies have their own Prometheus rule, which reads another metric.
    [{ name: "copies", ...broken("", [problem]) }, []],
  ];
  for (const [one, firing] of ofProtections) tests.push(testOf(seriesOf(runs.steady, false, [one]), firing));
  for (const problems of [0, 1]) {
    const series = { series: 'quorate_backup_problems{service="metadata"}', values: `${problems}+0x40` };
    tests.push(testOf([...seriesOf(runs.steady, false), series], problems === 0 ? [] : [BACKUP]));
  }
  const brokenConfig = {
    series: 'quorate_config_broken{config="/etc/quorate/quorate.yaml"}',
    values: "1+0x40",
  };
  tests.push(testOf([...seriesOf(runs.steady, false), brokenConfig], ["QuorateConfigBroken"]));
  await Deno.writeTextFile(`${files.dir}/tests.yml`, stringify({ rule_files: [RULES], tests }));
  await sh('"$1/usr/bin/promtool" check rules "$2" && "$1/usr/bin/promtool" test rules "$1/tests.yml"', [
    files.dir,
    RULES,
  ], MS);
  const { groups }: { groups: { rules: { alert: string }[] }[] } = parse(await Deno.readTextFile(RULES));
  const tested = new Set([
    BACKUP,
    PROTECTION,
    NO_SPARE,
    "QuorateConfigBroken",
    ...cases.flatMap(([, firing]) => firing),
  ]);
  assert.deepEqual(groups.flatMap(({ rules }) => rules).filter(({ alert }) => !tested.has(alert)), []);
});

furtherTest("Prometheus evaluates each query of the dashboard, and stale values are gaps", async () => {
  await using files = await unpacked("prometheus");
  const queries = new Map(dashboard.panels.map(({ title, targets }) => [
    title,
    targets.map(({ expr }) => expr.replaceAll("$service", ".+").replaceAll("$__rate_interval", "5m")),
  ]));
  const testOf = (
    run: readonly Happening[],
    stalled: boolean,
    values: Readonly<Record<string, number | null>>,
  ) => ({
    interval: "1m",
    input_series: seriesOf(run, stalled),
    promql_expr_test: Object.entries(values).map(([title, value]) => ({
      expr: `sum(${queries.get(title)?.[0]})`,
      eval_time: "35m",
      exp_samples: value === null ? [] : [{ labels: "{}", value }],
    })),
  });
  const lost = { event: "observed", case: "steady", state: "lost", quorum: quorumOf(3, 1), ms: 1 } as const;
  const tests = [
    testOf(runs.steady, false, { "Quorum lost": 0, "Blocked services": 0, "Oldest run": 0, Quorum: 1 }),
    testOf(runs.steady, true, { "Oldest run": 35 * 60, Quorum: null, "Failures tolerated": null }),
    testOf(hostDown, false, { "Unhealthy voters": 1, "Blocked services": 1, "Failures tolerated": 0 }),
    testOf([lost, ...runs.quorumLost.slice(-1)], false, {
      "Quorum lost": 1,
      Quorum: 0,
      "Failures tolerated": -1,
    }),
  ];
  const rules = [...queries.values()].flat().map((expr, i) => ({ record: `query${i}`, expr }));
  await Deno.writeTextFile(`${files.dir}/queries.yml`, stringify({ groups: [{ name: "dashboard", rules }] }));
  await Deno.writeTextFile(`${files.dir}/tests.yml`, stringify({ rule_files: ["queries.yml"], tests }));
  await sh('"$1/usr/bin/promtool" test rules "$1/tests.yml" >&2', [files.dir], MS);
});
