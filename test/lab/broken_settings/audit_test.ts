/** One setting is wrong before the first start, and `audit --from` must report the result. `TEST_SEED` draws other mistakes. */
import assert from "node:assert/strict";
import { type Lab, labUp, until } from "../../hosts/mod.ts";
import { runSeed } from "../../seed.ts";
import { runTool } from "../managed.ts";
import { furtherTest } from "../scope.ts";
import { drawMistakes } from "./draw.ts";
import { installations } from "./services.ts";
import { Site } from "./site.ts";

const MISTAKES = 10;
/** `-- --long --only=PATTERN` repeats some of the drawn mistakes. */
const ONLY = new RegExp(Deno.args.find((arg) => arg.startsWith("--only="))?.slice("--only=".length) ?? "");

const wordsOf = (text: string): readonly string[] => text.match(/\w{2,}/g) ?? [];

/** Whether the screen quotes at least three consecutive words of the log. */
function quotes(screen: string, log: string): boolean {
  const logged = wordsOf(log).join(" ");
  return screen.split("\n").map((line) => wordsOf(/ \| .*/.exec(line)?.[0] ?? "")).some((words) =>
    words.slice(2).some((_, index) => logged.includes(words.slice(index, index + 3).join(" ")))
  );
}

async function checkAudit(site: Site, lab: Lab): Promise<void> {
  const before = await site.states();
  if (before.every((state) => state === "serves")) return console.log("the service tolerates this mistake");
  const args = ["audit", "--from", "n1", "--from", "n2", "--from", "n3"];
  const { code, out, err } = await runTool(lab, args, lab.dir);
  const after = await site.states();
  const screen = out + err;
  const hasExited = (index: number): boolean => before[index] === "exited";
  const errorLogs = (await site.logs()).filter((log, index) => hasExited(index) && log.trim() !== "");
  const lastLines = errorLogs[0]?.trim().split("\n").slice(-3).join("\n") ?? "";
  console.log(`members: ${before}, then ${after}\n${lastLines}\n\n${screen}exit ${code}`);
  if (after.every((state) => state === "serves")) return;

  assert.notEqual(code, 0);
  const titles = [before, after].map((states) =>
    states.includes("serves") ? /^\S+: serving, with [12] of/m : /^\S+: (not serving|no cluster yet)/m
  );
  assert.ok(titles.some((title) => title.test(screen)), "the title says whether the cluster serves");
  if (errorLogs.length === 0) return;
  assert.ok(errorLogs.some((log) => quotes(screen, log)), "the screen quotes the error of a member");
}

for (const [name, service] of Object.entries(installations)) {
  furtherTest(`${name}: audit --from reports a first start that a wrong setting breaks`, async (test) => {
    await using lab = await labUp({ name: "bad-setting", hosts: 3, ...service.lab });
    await Deno.mkdir(`${lab.dir}/.ssh`);
    for (const file of ["id_ed25519", "known_hosts"]) {
      await Deno.copyFile(`${lab.dir}/${file}`, `${lab.dir}/.ssh/${file}`);
    }
    const site = new Site(lab, service);
    const correct = lab.hosts.map((host, index) => service.settings(host, index + 1, lab.hosts));
    await site.install(correct);
    await site.firstStart(correct);
    const allServe = async () => (await site.states()).every((state) => state === "serves");
    await until("the correct settings work", allServe, 60_000);

    for (const { title, settings } of drawMistakes(runSeed(), MISTAKES, correct)) {
      await test.step({
        name: title,
        ignore: !ONLY.test(title),
        fn: async () => {
          await site.firstStart(settings);
          await checkAudit(site, lab);
        },
      });
    }
  });
}
