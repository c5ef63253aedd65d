/**
 * Prints the output of commands in one scenario. Each command starts from the same state; `&&` joins commands.
 * Usage: `deno run -A --no-check test/sim/agreement/show.ts etcd 7 adopted|new status "init --from n1 && apply"`.
 *
 * @module
 */
import { Site } from "./load.ts";

const [service = "etcd", seed = "1", state = "adopted", ...lines] = Deno.args;
const scenario = { service, seed: Number(seed), isAdopted: state === "adopted" };
for (const [at, line] of lines.entries()) {
  using site = await Site.of(scenario, !/^(init|audit) --from/.test(line));
  if (at === 0) console.log(site.faults.join("\n"));
  for (const command of line.split(" && ")) {
    const { code, text, alerts } = await site.quorate(...command.split(" "));
    console.log(`\n$ quorate ${command}\n${text}[exit code ${code}]`);
    for (const alert of alerts) console.log(`[alert] ${alert.text}`);
  }
}
