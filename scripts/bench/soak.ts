/**
 * `deno task soak --runs 1000` makes about as many steady runs in a row as a timer makes in a day, on real hosts. No run may
 * print anything, and neither the state directory nor Quorate's files on the nodes may grow.
 *
 * @module
 */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { warm } from "../warm.ts";
import { Site } from "../../test/lab/kit.ts";

const { values } = parseArgs({ args: Deno.args, options: { runs: { type: "string", default: "1000" } } });
const runs = Number(values.runs);
if (!Number.isSafeInteger(runs) || runs < 2) {
  throw new TypeError(`--runs must be 2 or more: it is ${values.runs}`);
}

await warm();
await using site = await Site.up("soak", { hosts: 3 });
const config = site.config(["n1", "n2", "n3"]);
await site.apply(config);

/** Lists every file in the state directory with its size. The size of the lock file is ignored, because it holds a process id. */
async function managed(): Promise<string> {
  const { stdout } = await site.lab.exec([
    ...["find", site.state, "-type", "f", "-not", "-path", "*/locks/*", "-printf", "%P %s %T@\\n"],
    ...["-o", "-printf", "%P\\n"],
  ]);
  return stdout.split("\n").sort().join("\n");
}
/** Lists every file of Quorate on the nodes. */
async function onNodes(): Promise<string> {
  const said = await Promise.all(
    site.lab.hosts.map(({ name }) =>
      site.lab.must(
        name,
        "find /var/lib/quorate /run/quorate /etc/systemd/system/etcd* -printf '%p %s\\n' 2>/dev/null | sort",
      )
    ),
  );
  return said.join("\n");
}

// The first steady run may still record that the service is healthy.
await site.quorate(config, "apply");
const before = { managed: await managed(), onNodes: await onNodes(), touched: await site.revisions() };
const began = performance.now();
for (let run = 1; run <= runs; run++) {
  assert.deepEqual(await site.quorate(config, "apply"), { code: 0, out: "", err: "" }, `run ${run}`);
  if (run % 100 === 0) console.error(`${run} runs in ${Math.round((performance.now() - began) / 1000)} s`);
}
const after = { managed: await managed(), onNodes: await onNodes(), touched: await site.revisions() };
assert.deepEqual(after, before);
console.log(
  `${runs} steady runs: nothing said, no file written or grown, here or on the nodes:\n${after.managed}`,
);
