/**
 * The demo: on test hosts with systemd, sshd and the real service, Quorate creates a cluster, grows it, repairs it, replaces a
 * dead host and shrinks it, while a client writes. If the hosts cannot start, the demo says why and uses simulated hosts.
 *
 * `deno task demo [--simulated] [--service zookeeper | ceph-mon] [--etcd VERSION]`
 *
 * @module
 */
import { etcdVersion } from "../test/hosts/mod.ts";
import { ink, type Line } from "../src/report/lines.ts";
import { play } from "./demo/acts.ts";
import { realStage } from "./demo/real.ts";
import { simulatedStage } from "./demo/simulated.ts";
import { kinds, type Stage } from "./demo/stage.ts";
import { warm } from "./warm.ts";

const HOSTS = 6;
const terminal = Deno.stdout.isTerminal() && Deno.stderr.isTerminal();
const colour = terminal && !Deno.noColor;
const bytes = new TextEncoder();
const write = (text: string): void => {
  for (let left = bytes.encode(text); left.length > 0;) left = left.subarray(Deno.stdout.writeSync(left));
};
const print = (lines: readonly Line[]): void => write(ink(lines, colour));

const args = [...Deno.args];
const option = (name: string, otherwise: string): string => {
  const at = args.indexOf(name);
  return at < 0 ? otherwise : args.splice(at, 2)[1] ?? "";
};
const [service, version] = [option("--service", "etcd"), option("--etcd", "3.5")];
const etcd = etcdVersion(version);
const unknown = args.find((arg) => arg !== "--simulated");
const kind = kinds.find((one) => one === service);
if (unknown !== undefined || kind === undefined || etcd === undefined) {
  if (unknown !== undefined) {
    console.error(
      `demo: unknown flag ${unknown}; use --simulated, --service ${kinds.join("|")} or --etcd VERSION`,
    );
  } else if (etcd === undefined) {
    console.error(
      `demo: unknown etcd version ${version}; use 3.4, 3.5, 3.6, 3.7, or a release from 3.5.0 on`,
    );
  } else console.error(`demo: unknown service ${service}; use ${kinds.join(" or ")}`);
  Deno.exit(64);
}

const [shown, its] = [kind, etcd];
async function real(): Promise<Stage | undefined> {
  print([
    ["Starting six test hosts in network namespaces. Missing Debian packages are installed first …"],
  ]);
  try {
    await warm();
    return await realStage(HOSTS, shown, its);
  } catch (error) {
    const why = error instanceof Error ? error.message : `${error}`;
    print([
      [["yellow", "Real hosts cannot be started here:"]],
      ...why.trimEnd().split("\n").map((line): Line => [`  ${line}`]),
    ]);
    return undefined;
  }
}

function simulated(): Stage {
  print([
    [
      ["bold", "SIMULATED HOSTS"],
      ": the engine, the rules and the playbook are real. The hosts, the network,",
    ],
    ["the service, the client and the clock exist only in memory."],
  ]);
  const screen = { write, size: () => Deno.consoleSize(), colour };
  return simulatedStage(HOSTS, shown, print, terminal ? screen : undefined);
}

await using stage = Deno.args.includes("--simulated") ? simulated() : await real() ?? simulated();
await play(stage, print);

// Write the page outside the hosts' folder, which is deleted with the hosts. The demo runs as root, but the
// user's browser does not.
const html = await stage.page();
const page = await Deno.makeTempFile({ prefix: "quorate-demo-", suffix: ".html" });
await Deno.writeTextFile(page, html, { mode: 0o644 });
print([[], ["Open the status page of this run in a browser: ", ["bold", page]]]);
