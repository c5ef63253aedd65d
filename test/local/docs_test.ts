/** Checks that the generated pages in docs/ are up to date. */
import assert from "node:assert/strict";
import { pages } from "../../scripts/docs.ts";
import { cases } from "../../src/cli/help/explain_cases.ts";
import { keyText, procedureText, ruleText, termText, topics } from "../../src/cli/help/explain_topics.ts";
import { reference } from "../../src/config/reference.ts";
import { configFormat } from "../../src/manager/registry.ts";
import { parseConfig } from "../../src/config/read.ts";
import { ruleNames } from "../../src/model/refusal.ts";

const root = new URL("../../", import.meta.url);
const read = (path: string): string => Deno.readTextFileSync(new URL(path, root));

Deno.test("the generated docs are current: otherwise run `deno task docs`", async () => {
  for (const [name, text] of Object.entries(await pages())) {
    assert.equal(read(`docs/${name}`), text, `docs/${name} is not current: run deno task docs`);
  }
});

Deno.test("the description of each case begins with a verb", () => {
  for (const [name, { does }] of Object.entries(cases)) assert.match(does, /^[a-z]{3,}s\b/, name);
});

Deno.test("the manual explains every rule, and no rule that does not exist", () => {
  const headings = [...read("docs/refusals.md").matchAll(/^### (\S+)$/gm)].map(([, name]) => name);
  assert.deepEqual(headings.toSorted(), ruleNames.toSorted());
});

Deno.test("the manual marks exactly those rules as never reported that no refusal names", () => {
  const sections = read("docs/refusals.md").split(/^### /m).slice(1);
  const silent = sections.filter((s) =>
    /No\srefusal\snames\sthis\srule\.\s*$/.test(s.split(/^## /m)[0] ?? "")
  )
    .map((s) => s.split("\n")[0]);
  const said = new Set(
    [
      "src/rules",
      "src/rules/clients",
      "src/classify",
      "src/engine",
      "src/observe",
      "src/plan",
      "plugins/etcd",
    ].flatMap((folder) =>
      [...Deno.readDirSync(new URL(folder, root))].filter((e) => e.name.endsWith(".ts")).flatMap((e) =>
        [...read(`${folder}/${e.name}`).matchAll(/"(S\d+)"/g)].map(([, name]) => name)
      )
    ),
  );
  const numbered = ruleNames.filter((name) => /^S\d/.test(name));
  assert.deepEqual(numbered.filter((name) => !said.has(name)).toSorted(), silent.toSorted());
});

Deno.test("`quorate explain` prints no Markdown table, code block or link", () => {
  assert.ok(topics().includes("S1"));
  // A case is explained with a plan, not with a text from the manual.
  for (const topic of topics().filter((name) => !(name in cases))) {
    // The commands of a procedure are indented, and may have a pipe.
    const procedure = procedureText(topic)?.filter(([indent]) => indent !== "    ");
    const lines = ruleText(topic) ?? procedure ?? termText(topic) ?? keyText(topic) ?? [];
    assert.ok(lines.length > 1, `${topic} has no text below its heading`);
    assert.doesNotMatch(JSON.stringify(lines), /\| |```|\]\(/, topic);
  }
});

Deno.test("the reference names durations, and the words that a list accepts", () => {
  const values = new Map(
    reference(configFormat).flatMap(({ keys }) => keys.map((key) => [key.name, key.value])),
  );
  for (const key of ["stabilize", "drill.every", "tls.issue.lifetime"]) {
    assert.equal(values.get(key), "duration");
  }
  assert.match(values.get("alerts.on") ?? "", /^list of `change`, `refusal`/);
});

Deno.test("the manual's example of a refusal matches a real refusal", () => {
  const golden = read("test/golden/plan/bootstrap-refused-unreachable/plan.txt");
  assert.ok(read("docs/refusals.md").includes(`\`\`\`text\n${golden.trimEnd()}\n\`\`\``));
});

/** Returns the link anchors of the headings in a Markdown text. */
const anchors = (text: string): readonly string[] =>
  [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading.toLowerCase().replace(/[^a-z0-9 _-]/g, "").replaceAll(" ", "-")
  );

Deno.test("all links between pages have a target", () => {
  const pages = [...Deno.readDirSync(new URL("docs", root))].filter((e) => e.name.endsWith(".md"));
  for (
    const page of [
      "README.md",
      "ARCHITECTURE.md",
      "SECURITY.md",
      "examples/metad/README.md",
      ...pages.map((e) => `docs/${e.name}`),
      ...["docs/design", "docs/reference"].flatMap((folder) =>
        [...Deno.readDirSync(new URL(folder, root))].map((e) => `${folder}/${e.name}`)
      ),
    ]
  ) {
    for (const [, link = "", anchor] of read(page).matchAll(/\]\(([^)#:]*)(?:#([^)]*))?\)/g)) {
      const to = new URL(link === "" ? page : link, link === "" ? root : new URL(page, root));
      assert.ok(Deno.statSync(to).isFile, `${page}: ${link}`);
      if (anchor === undefined) continue;
      assert.ok(anchors(Deno.readTextFileSync(to)).includes(anchor), `${page}: ${link}#${anchor}`);
    }
  }
});

Deno.test("the index lists every page", () => {
  const index = read("docs/README.md");
  const unlisted = ["", "design/", "reference/"].flatMap((folder) =>
    [...Deno.readDirSync(new URL(`docs/${folder}`, root))].map(({ name }) => folder + name)
  ).filter((page) => page.endsWith(".md") && page !== "README.md" && !index.includes(`](${page})`));
  assert.deepEqual(unlisted, [], "add these pages to docs/README.md");
});

Deno.test("the example of docs/alerts.md is a valid config", () => {
  const [, yaml = ""] = /```yaml\n([\s\S]*?)```/.exec(read("docs/alerts.md")) ?? [];
  const { config, problems } = parseConfig(read("examples/quorate.yaml") + yaml, "q.yaml", configFormat);
  assert.deepEqual(problems, []);
  assert.equal(config?.alerts?.command?.[0], "/usr/local/bin/notify");
  assert.match(config?.metrics?.textfile ?? "", /\.prom$/);
});
