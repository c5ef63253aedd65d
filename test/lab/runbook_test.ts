/**
 * Runs the output of `plan -o sh` by hand: each section in order, in a root shell on the host that it names.
 * The result must equal that of `apply`, except for the rosters in the latches.
 */
import assert from "node:assert/strict";
import { DATA, Site } from "./kit.ts";
import { furtherStep } from "./scope.ts";

interface Section {
  readonly title: string;
  readonly host: string;
  readonly text: string;
}

/**
 * Splits a runbook as an operator reads it: the commands below a step's comment run on the host that the
 * comment names.
 */
function sectionsOf(runbook: string): readonly Section[] {
  const [functions = ""] = /^# --- functions[^]*?^# --- end of the functions$/m.exec(runbook) ?? [];
  return runbook.split(/^(?=# step )/m).slice(1).map((part) => {
    const [, title = "", host = ""] = /^# (step \S+ \S+), on (n\d+|the management node)\b/.exec(part) ?? [];
    assert.notEqual(host, "", `a section without a host: ${part}`);
    const lines = part.split("\n").filter((line) => !line.startsWith("#"));
    const text = lines.join("\n").trim();
    return { title, host, text: text === "" ? "" : `${functions}\n${text}` };
  });
}

Deno.test("a runbook that a person types does what apply does", async (test) => {
  await using site = await Site.up("runbook", { hosts: 4, tls: true });
  const { lab } = site;
  const policy = { stabilize: "0s" };
  const three = site.config(["n1", "n2", "n3"], { policy });
  const four = site.config(["n1", "n2", "n3", "n4"], { policy });
  const other = site.config(["n1", "n2", "n4"], { policy });

  /** Runs the runbook of a config. If it fails, the error message has the output of each section. */
  const type = async (config: string): Promise<void> => {
    const { out } = await site.exits(config, 0, "plan -o sh");
    const sections = sectionsOf(out);
    assert(sections.length > 0, out);
    for (const { title, host, text } of sections) {
      if (text === "") continue;
      const { code, stdout, stderr } = await lab.on(host, text, { timeoutMs: 120_000 });
      assert.equal(code, 0, `${title} on ${host} ended with ${code}: ${stderr}${stdout}\n${text}`);
    }
    const steps = (await site.exits(config, 0, "apply -o json")).out.match(
      /(?<="stepDone","step":\{"id":")[^"]+/g,
    );
    assert.deepEqual(steps?.filter((id) => !id.startsWith("latch:")) ?? [], []);
  };

  await test.step("a runbook that is run as a whole stops before its first step", async () => {
    const { out } = await site.quorate(three, "plan", "-o", "sh");
    const { code, stderr } = await lab.on("n1", "sh -s", { stdin: out });
    assert.equal(code, 64);
    assert.match(stderr, /one by one/);
  });

  await test.step("bootstrap", async () => {
    await type(three);
    await site.mustBeSteady(three, "n1", "n2", "n3");
    await site.put("n1", "kept", "yes");
  });

  await furtherStep(test, "add", async () => {
    await type(four);
    await site.mustBeSteady(four, "n1", "n2", "n3", "n4");
  });

  await furtherStep(test, "the runbook removes the leader", async () => {
    await site.lead("n4", ["n1", "n2", "n3", "n4"]);
    await type(three);
    await site.mustBeSteady(three, "n1", "n2", "n3");
    assert.equal(
      (await lab.on("n4", `pidof etcd; ls -A ${DATA}`)).stdout,
      "",
      "fenced, and its data set aside",
    );
  });

  await test.step("replace", async () => {
    await type(other);
    await site.mustBeSteady(other, "n1", "n2", "n4");
  });

  await test.step("repairWiped", async () => {
    await lab.must("n2", "systemctl stop etcd");
    await lab.wipe("n2", DATA);
    await site.serving("n1");
    await type(other);
    await site.mustBeSteady(other, "n1", "n2", "n4");
    assert.equal(await site.get("n2", "kept"), "yes");
  });

  await furtherStep(test, "repairConfig", async () => {
    const config = site.config(["n1", "n2", "n4"], {
      policy,
      options: { env: { ETCD_SNAPSHOT_COUNT: "20000" } },
    });
    await type(config);
    await site.mustBeSteady(config, "n1", "n2", "n4");
  });
});
