/**
 * Runs the `sh` blocks of docs/tutorial.md on real hosts. A block must exit with 0, or with the code of a final comment "exits with
 * N". A `text` block right after it is an excerpt of its output, in which "…" stands for any text.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { operatorShell } from "../hosts/operator_shell.ts";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

const page = Deno.readTextFileSync(new URL("../../docs/tutorial.md", import.meta.url));
const blocks = [...page.matchAll(/^```sh\n([^]*?)^```\n(?:\n```text\n([^]*?)^```$)?/gm)];

const wordsOf = (text: string): string => text.trim().split(/\s+/).map(RegExp.escape).join("\\s+");
const patternOf = (excerpt: string): RegExp => new RegExp(excerpt.split("…").map(wordsOf).join("[^]*"));

furtherTest(
  "the tutorial's commands lead from empty hosts through a replacement and a recovery",
  async () => {
    await using site = await Site.up("tutorial-test", { hosts: 4, etcd: "3.5" });
    const { lab } = site;
    const { home, bash } = await operatorShell(lab);
    // Start etcd on each host, as the installation of Debian's package would.
    await lab.each(["n1", "n2", "n3", "n4"], "systemctl enable --now etcd");

    for (const [, commands = "", excerpt] of blocks) {
      const { code, stdout } = await lab.exec([...bash, "-ec", `exec 2>&1\n${commands}`], {
        timeoutMs: 600_000,
      });
      const transcript = `${commands}\nexited with ${code}:\n${stdout}`;
      const switchedOff = /^ssh (\S+) .*poweroff/.exec(commands)?.[1];
      if (switchedOff !== undefined) {
        // The host may close the connection before the command returns.
        assert.ok(code === 0 || code === 255, transcript);
        await until(
          `${switchedOff} is down`,
          () => lab.on(switchedOff, "pidof etcd sshd").then((r) => r.code !== 0, () => true),
        );
      } else assert.equal(code, Number(/# exits with (\d+)\n$/.exec(commands)?.[1] ?? 0), transcript);
      if (excerpt !== undefined) {
        assert.match(stdout, patternOf(excerpt), `${transcript}\nlacks:\n${excerpt}`);
      }
    }

    await site.mustBe("n1", "n2", "n4");
    assert.equal(await site.get("n2", "greeting"), "hello");
    assert.match(await Deno.readTextFile(`${home}/status.html`), /3 of 3 voters healthy/);
  },
);
