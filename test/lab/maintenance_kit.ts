/**
 * What the tests of backups and defragmentation share: a config with alerts, and a client that writes large values.
 *
 * @module
 */
import { parse, stringify } from "yaml";
import type { Message } from "../../src/alerts/message.ts";
import type { Site } from "./kit.ts";

/** Adds alerts and metrics to a config. Returns a function that takes the alerts that were sent since its last call. */
export function withSignals(config: string): () => readonly Message[] {
  const file = `${config}.alerts`;
  Deno.writeTextFileSync(file, "");
  Deno.writeTextFileSync(
    config,
    stringify({
      ...parse(Deno.readTextFileSync(config)),
      alerts: { command: ["/bin/sh", "-c", `cat >>${file}; echo >>${file}`] },
      metrics: { textfile: `${config}.prom` },
    }),
  );
  return () => {
    const lines = Deno.readTextFileSync(file).split("\n").filter((line) => line !== "");
    Deno.writeTextFileSync(file, "");
    return lines.map((line) => JSON.parse(line));
  };
}

/** Puts up to `count` values from n1, and returns the error that stopped it. `$i` in the key is the number of the put. */
export const fill = (site: Site, key: string, count: number, bytes = 1_000_000): Promise<string> =>
  site.lab.must(
    "n1",
    `for i in $(seq ${count}); do head -c ${bytes} /dev/urandom | ` +
      `etcdctl --endpoints=${site.url("n1")} --command-timeout=30s put ${key} 2>&1 >/dev/null || break; done`,
    { timeoutMs: 600_000 },
  );
