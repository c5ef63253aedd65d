/**
 * `deno task pictures` makes docs/pictures from one run on test hosts: a recording of a repair, a diagram of a replacement, and a
 * screenshot of the status page. It needs what the demo needs, and installs Debian's Chromium.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";
import { labUp, until } from "../test/hosts/mod.ts";
import { operatorShell } from "../test/hosts/operator_shell.ts";
import { must, within } from "../test/hosts/process.ts";
import { provide } from "../test/hosts/setup.ts";
import type { PlanDocument } from "../src/report/plan_json.ts";
import { configText } from "./demo/config.ts";
import { serviceOf } from "./demo/stage.ts";
import { COLUMNS, type Output, recordingSvg, ROWS } from "./pictures/recording.ts";
import { replacementSvg } from "./pictures/replacement.ts";
import { warm } from "./warm.ts";

const PICTURES = fileURLToPath(new URL("../docs/pictures", import.meta.url));
const PAGE_WIDTH = 1_000;
const FRAME_MS = 300;
const MOST_FRAMES = 40;
const TYPING_MS = 700;
const READING_MS = 2_500;

await warm();
await provide({
  chromium: "takes the screenshot",
  pngquant: "makes it small",
  "fonts-dejavu-core": "its font",
});
await using lab = await labUp({ name: "pictures", hosts: 4, etcd: "3.5" });
const { home, bash } = await operatorShell(lab);

/** Wraps a script so that it runs under the host name `mgmt`, because the status page shows that name. */
const shell = (script: string): string[] => ["unshare", "--uts", ...bash, "-ec", `hostname mgmt; ${script}`];
const run = (script: string): Promise<string> => lab.mustExec(shell(script), { timeoutMs: 600_000 });

function configure(members: readonly string[], nodes = ["n1", "n2", "n3", "n4"]): void {
  const address = (name: string): string => lab.hosts.find((host) => host.name === name)?.address ?? name;
  const ssh = { user: "root", connectTimeout: "2s" };
  Deno.writeTextFileSync(
    `${home}/quorate.yaml`,
    configText({ nodes, members }, ssh, address, serviceOf("etcd")),
  );
}

/** Runs a command on a terminal. A long run becomes a time-lapse, which keeps the picture short and small. */
async function record(command: string): Promise<readonly Output[]> {
  await using running = lab.spawn(shell('script -qec "$TYPED" /dev/null'), {
    env: {
      TYPED: `stty cols ${COLUMNS} rows ${ROWS}; ${command}`,
      TERM: "xterm",
      LANG: "C.UTF-8",
      NO_COLOR: "",
    },
  });
  const chunks: string[] = [];
  for (let read = 0, ended; ended === undefined;) {
    ended = await within(running.exited, FRAME_MS);
    const all = running.stdout();
    if (ended?.code) throw new Error(`${command} exited with ${ended.code}\n${all}`);
    if (all.length > read) chunks.push(all.slice(read));
    read = all.length;
  }
  const size = Math.max(1, Math.ceil(chunks.length / MOST_FRAMES));
  const frames = Math.ceil(chunks.length / size);
  return [
    { text: `\x1b[1m$ ${command}\x1b[0m\r\n`, ms: TYPING_MS },
    ...Array.from({ length: frames }, (_, index) => ({
      text: chunks.slice(index * size, (index + 1) * size).join(""),
      ms: index === frames - 1 ? READING_MS : FRAME_MS,
    })),
  ];
}

async function repair(): Promise<string> {
  const outputs = [
    ...await record("ssh n2 'systemctl stop etcd && rm -r /var/lib/etcd/default'"),
    ...await record("quorate plan"),
    ...await record("quorate apply"),
  ];
  return recordingSvg("quorate apply rejoins an etcd member that has lost its data", [...outputs, {
    text: "",
    ms: READING_MS,
  }]);
}

async function replacement(): Promise<string> {
  await lab.kill("n3");
  await lab.awaits("n1", "etcdctl get key");
  // A refused run, as a timer would start it before the operator edits the config.
  await run("quorate apply || [ $? = 3 ]");
  configure(["n1", "n2", "n4"]);
  const plan: PlanDocument = JSON.parse(await run("quorate plan -o json"));
  const change = plan.services[0]?.changes[0];
  if (change?.case !== "replace") throw new Error(`The plan is no replacement: ${JSON.stringify(plan)}`);
  await run("quorate apply");
  const before = { n1: "voter", n2: "voter", n3: "down", n4: "none" } as const;
  return replacementSvg("etcd: n4 replaces the dead member n3", before, change.steps);
}

/** Two members stop at once, and `apply` brings the quorum back. */
async function statusPage(): Promise<void> {
  configure(["n1", "n2", "n4"], ["n1", "n2", "n4"]);
  await lab.each(["n1", "n4"], "systemctl stop etcd");
  await until("the quorum is lost", async () => (await lab.exec(shell("quorate status --check"))).code === 4);
  await run("quorate apply");
  const html = await run("quorate status -o html");
  await using browser = await chromium.launch({
    executablePath: "/usr/bin/chromium",
    args: ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND"],
  });
  const page = await browser.newPage({ viewport: { width: PAGE_WIDTH, height: 2_000 } });
  await page.setContent(html);
  // The picture ends below the list of incidents.
  const next = await page.getByRole("heading", { name: "Members and nodes" }).boundingBox();
  if (next === null) throw new Error("The status page does not show its members");
  await page.screenshot({
    path: `${home}/page.png`,
    clip: { x: 0, y: 0, width: PAGE_WIDTH, height: next.y - 4 },
  });
  await must([
    "pngquant",
    "--force",
    "--strip",
    "--output",
    `${PICTURES}/status.png`,
    "64",
    `${home}/page.png`,
  ]);
}

configure(["n1", "n2", "n3"]);
await run("quorate apply");
await Deno.mkdir(PICTURES, { recursive: true });
await Deno.writeTextFile(`${PICTURES}/repair.svg`, await repair());
await Deno.writeTextFile(`${PICTURES}/replacement.svg`, await replacement());
await statusPage();
console.log("Wrote repair.svg, replacement.svg and status.png to docs/pictures.");
