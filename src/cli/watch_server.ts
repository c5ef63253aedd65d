/**
 * The pages of `quorate watch --listen`: the status, /healthz and /metrics.
 *
 * @module
 */
import type { Config } from "../config/config.ts";
import { clock, type Composed } from "../manager/compose.ts";
import { type Address, type Page, serve } from "../manager/watch/http.ts";
import { VERSION } from "./version.ts";
import { metricsText, samplesIn } from "../alerts/metrics.ts";
import { statePaths } from "../state/paths.ts";
import { asApplyWould } from "../manager/own_cluster.ts";
import { STATUS_TABLES, statusOf } from "./status_results.ts";
import { examineForPage } from "../manager/examination/page.ts";

/** Gives the config a default metrics file, which each pass writes and `/metrics` serves. */
export const withMetrics = (config: Config, dir: string): Config => ({
  metrics: { textfile: statePaths(dir).metrics },
  ...config,
});

export interface Served {
  isValid: boolean;
  configs: readonly Config[];
  composed?: Composed;
  readonly dir: string;
}

const BROKEN_CONFIG = "a file does not load, so its services are not repaired: run `quorate validate`";

/** However many people load the status page, the hosts are checked for it at most once in this time. */
const PAGE_SECONDS = 10;

export function serveStatus(address: Address, state: Served): AsyncDisposable | Error {
  let page: { readonly at: number; readonly text: Promise<string> } | undefined;
  const render = async (): Promise<string> => {
    const runs = await Promise.all(state.composed?.runs().map(asApplyWould) ?? []);
    const all = await Promise.all(
      runs.map((run) => statusOf(run, examineForPage(run, state.dir, [...STATUS_TABLES, "hosts"]))),
    );
    const results = all.map(({ result }) => result);
    const audits = (await import("./auditor.ts")).pageAudits(all, state.dir, true);
    const { renderStatusPage } = await import("./status_page.ts");
    const facts = state.isValid ? [] : [["config", ["red", BROKEN_CONFIG]] as const];
    return await renderStatusPage(results, state.dir, runs, { audits, facts, refreshSeconds: PAGE_SECONDS });
  };
  const plain = (text: string, status = 200): Page => ({ type: "text/plain", text, status });
  return serve(address, {
    "/": async () => {
      if (page === undefined || clock.now() - page.at > 1000 * PAGE_SECONDS) {
        page = { at: clock.now(), text: render() };
      }
      return { type: "text/html", text: await page.text };
    },
    "/healthz": () => Promise.resolve(state.isValid ? plain("ok\n") : plain("the config has errors\n", 503)),
    "/metrics": async () => {
      const files = [...new Set(state.configs.flatMap(({ metrics }) => metrics?.textfile ?? []))];
      const texts = await Promise.all(files.map((file) => Deno.readTextFile(file).catch(() => "")));
      const samples = texts.flatMap((text) => [...samplesIn(text)]);
      return plain(metricsText(new Map(samples), VERSION, "/metrics"));
    },
  });
}
