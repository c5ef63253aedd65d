/**
 * `download_step.ts CONFIG STATE` runs the step that downloads /root/snapshot of n1, and prints its milliseconds.
 *
 * @module
 */
import { etcd } from "../../plugins/etcd/mod.ts";
import { loadConfig } from "../../src/config/find_file.ts";
import { fetchFile } from "../../src/engine/steps/download.ts";
import { compose } from "../../src/manager/compose.ts";
import { configFormat } from "../../src/manager/registry.ts";

const [path = "", state = ""] = Deno.args;
const { config } = await loadConfig({ env: {}, cwd: "/", path }, { ...configFormat, plugins: [etcd] });
if (config === undefined) throw new Error(`${path} is no config`);
await using composed = compose(config.services.map((service) => ({ config, service })), state);
const [run] = composed.runs();
const lock = await run?.outside.fleet.lock("n1", "/run/quorate/bench.lock");
if (run === undefined || lock?.kind !== "held") throw new Error("n1 cannot be locked");
const began = performance.now();
const reply = await fetchFile(
  { run, emit: () => {} },
  lock.session,
  { do: "fetch", from: "/root/snapshot", kind: "snapshot" },
  600_000,
);
if (reply.kind !== "exited" || reply.code !== 0) {
  throw new Error(`The download has failed: ${Deno.inspect(reply)}`);
}
console.log(`${Math.round(performance.now() - began)}`);
await lock.session.close();
