/**
 * Reports slow disks from etcd's own histograms. The limits are those of etcd's FAQ.
 *
 * @module
 */
import { type Diagnostics, lastErrorOf, type Notice, outputOf, quote } from "quorate";
import { clientUrl, type EtcdOptions, isSelfSigned, tlsFor } from "../options.ts";

const LIMITS = [
  { metric: "wal_fsync", what: "log writes", limitMs: 10 },
  { metric: "backend_commit", what: "database commits", limitMs: 25 },
] as const;
/** With fewer, one slow write at the start would decide the percentile. */
const LEAST_SAMPLES = 1_000;

export const diskLatency = (options: EtcdOptions): Diagnostics => ({
  ask(node) {
    const { ctlEnv } = options, tls = tlsFor(options, "clients");
    const files = { CACERT: tls?.ca, CERT: tls?.clientCert ?? tls?.cert, KEY: tls?.clientKey ?? tls?.key };
    const known = Object.entries(files).map(([name, path]) => `ETCDCTL_${name}=${quote(path ?? "")}; `);
    const flags = Object.keys(files).map((name) =>
      `\${ETCDCTL_${name}:+--${name.toLowerCase()} "$ETCDCTL_${name}"}`
    );
    const url = quote(`${clientUrl(node, options)}/metrics`);
    const curl = `curl -fsSg${isSelfSigned(options, "clients") ? "k" : ""} --noproxy '*'`;
    const load = ctlEnv === undefined ? "" : `quorate_load_variables ${quote(ctlEnv)} ETCDCTL_ || exit; `;
    const script = `(${known.join("")}${load}` +
      `timeout -k 1 3 ${curl} ${flags.join(" ")} ${url} | grep '^etcd_disk_.*_bucket')`;
    return `ask latency 0 eval ${quote(script)}`;
  },
  read({ latency }) {
    const text = outputOf(latency);
    if (text === undefined) {
      const why = lastErrorOf(latency) ?? "no answer";
      return [{ code: "tool", text: `the disk's latency is not checked: ${why}`, minor: true }];
    }
    return LIMITS.flatMap(({ metric, what, limitMs }): readonly Notice[] => {
      const ms = percentile99(text, metric);
      if (ms === undefined || ms <= limitMs) return [];
      const measured = `the 99th percentile of ${what} is ${Math.round(ms)} ms since etcd started`;
      return [{ code: "disk", text: `the disk is slow: ${measured}; it should be below ${limitMs} ms` }];
    });
  },
});

/** Interpolated within its bucket, as Prometheus does. */
function percentile99(text: string, metric: string): number | undefined {
  const line = new RegExp(`^etcd_disk_${metric}_duration_seconds_bucket\\{le="([^"]+)"\\} (\\S+)$`, "gm");
  const buckets = [...text.matchAll(line)].map(([, le, count]) => ({
    ms: 1000 * Number(le),
    count: Number(count),
  }));
  const total = buckets.at(-1)?.count ?? 0, rank = 0.99 * total;
  const at = buckets.findIndex(({ count }) => count >= rank);
  const [low = { ms: 0, count: 0 }, high] = [buckets[at - 1], buckets[at]];
  if (total < LEAST_SAMPLES || high === undefined) return undefined;
  return Number.isFinite(high.ms)
    ? low.ms + (high.ms - low.ms) * (rank - low.count) / (high.count - low.count)
    : low.ms;
}
