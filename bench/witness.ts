/**
 * A client of etcd's JSON gateway for benchmarks. It answers each line of its input with the time of day at which it was done:
 *
 * - `serves URL` waits until that member serves a linearizable read. A learner does not.
 * - `fill URL FROM TO` writes random values, which raise the size of the database from FROM to TO megabytes.
 *
 * @module
 */
import { randomBytes } from "node:crypto";
import { createInterface } from "node:readline";
import process from "node:process";

const VALUE = 250_000;

async function until(url: string, call: string, request: object, timeoutMs: number): Promise<void> {
  const body = JSON.stringify(request);
  for (;;) {
    try {
      const answer = await fetch(`${url}/v3/kv/${call}`, {
        method: "POST",
        body,
        signal: AbortSignal.timeout(timeoutMs),
      });
      if ((await answer.json()).header !== undefined) return;
    } catch { /* The member does not listen yet. */ }
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const [verb, url = "", from, to] = line.split(" ");
  if (verb === "serves") await until(url, "range", { key: btoa("witness") }, 1_000);
  for (let bytes = 1e6 * Number(from); bytes < 1e6 * Number(to); bytes += VALUE) {
    await until(
      url,
      "put",
      { key: btoa(`large/${bytes}`), value: randomBytes(VALUE).toString("base64") },
      30_000,
    );
  }
  console.log(Date.now());
}
