/** Checks that the generated pages in docs/ are up to date, and that links, citations and examples are valid. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { existsSync } from "node:fs";
import { pages } from "../../scripts/docs.ts";
import { cases } from "../../src/cli/help/explain_cases.ts";
import { keyText, procedureText, ruleText, termText, topics } from "../../src/cli/help/explain_topics.ts";
import { reference } from "../../src/config/reference.ts";
import { configFormat } from "../../src/manager/registry.ts";
import { parseConfig } from "../../src/config/read.ts";
import { ruleNames } from "../../src/model/problems/refusal.ts";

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
      "src/classify",
      "src/engine",
      "src/observe",
      "src/plan",
      "plugins/etcd",
    ].flatMap((folder) =>
      readdirSync(new URL(folder, root), { recursive: true, encoding: "utf8" }).filter((file) =>
        file.endsWith(".ts")
      ).flatMap((file) => [...read(`${folder}/${file}`).matchAll(/"(S\d+)"/g)].map(([, name]) => name))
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

const anchorOf = (heading: string): string =>
  heading.toLowerCase().replace(/[^a-z0-9 _-]/g, "").replaceAll(" ", "-");

/** Returns the link anchors of the headings in a Markdown text. */
const anchors = (text: string): readonly string[] =>
  [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) => anchorOf(heading));

/** The paths of all files below a folder, from the repository's root. */
const filesIn = (folder: string): readonly string[] =>
  [...Deno.readDirSync(new URL(folder, root))].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${folder}/${name}`) : [`${folder}/${name}`]
  );

const isPage = (path: string): boolean => path.endsWith(".md");

/** Whether the file exists, and has a heading with this anchor if one is given. */
function hasTarget(file: URL, anchor?: string): boolean {
  if (!existsSync(file)) return false;
  return anchor === undefined || anchors(Deno.readTextFileSync(file)).includes(anchor);
}

Deno.test("all links between pages have a target", () => {
  const topLevel = [...Deno.readDirSync(root)].map(({ name }) => name);
  const broken = [...topLevel, ...filesIn("docs"), ...filesIn("examples")].filter(isPage).flatMap((page) => {
    const base = new URL(page, root);
    return [...read(page).matchAll(/\]\(([^)#:]*)(?:#([^)]*))?\)/g)]
      .filter(([, link = "", anchor]) => !hasTarget(new URL(link, base), anchor))
      .map(([link]) => `${page}: ${link}`);
  });
  assert.deepEqual(broken, []);
});

/** Matches the path of a page, with the quoted heading that may precede it, as in `"Restore" in docs/recovery.md`. */
const CITATION = /(?:"([A-Z][^"\n]*)" (?:in|of) )?(?<!\w|[\w}]\/)(docs\/[\w/-]+\.md)/g;

// test/files/advice_sources_test.ts checks the sections that advice names with `manual:`.
Deno.test("every page and heading that a message, a comment or a test cites exists", () => {
  const sources = ["src", "plugins", "scripts", "examples", "test"].flatMap(filesIn)
    .filter((path) => /\.(ts|sh|awk|py|yaml)$/.test(path));
  const citations = sources.flatMap((source) => {
    const unwrapped = read(source).replaceAll(/\n\s*(?:\*|\/\/|#) /g, " ");
    return [...unwrapped.matchAll(CITATION)].map(([text, heading, page = ""]) => ({
      source,
      text,
      heading,
      page,
    }));
  });
  assert.ok(citations.some(({ heading }) => heading !== undefined));
  const broken = citations.filter(({ heading, page }) =>
    !hasTarget(new URL(page, root), heading === undefined ? undefined : anchorOf(heading))
  );
  assert.deepEqual(broken.map(({ source, text }) => `${source}: ${text}`), []);
});

Deno.test("the index lists every page", () => {
  const index = read("docs/README.md");
  const unlisted = filesIn("docs").filter(isPage).map((path) => path.slice("docs/".length))
    .filter((page) => page !== "README.md" && !index.includes(`](${page})`));
  assert.deepEqual(unlisted, [], "add these pages to docs/README.md");
});

Deno.test("the example of docs/alerts.md is a valid config", () => {
  const [, yaml = ""] = /```yaml\n([\s\S]*?)```/.exec(read("docs/alerts.md")) ?? [];
  const { config, problems } = parseConfig(read("examples/quorate.yaml") + yaml, "q.yaml", configFormat);
  assert.deepEqual(problems, []);
  assert.equal(config?.alerts?.command?.[0], "/usr/local/bin/notify");
  assert.match(config?.metrics?.textfile ?? "", /\.prom$/);
});

Deno.test("the manual has at most 25 promises, and each names a test that exists", () => {
  const promises = read("docs/promises.md").split(/^\d+\. /m).slice(1);
  assert.ok(promises.length > 0 && promises.length <= 25);
  for (const promise of promises) {
    const tests = [...promise.matchAll(/`(\S+_test\.ts)`/g)].map(([, path]) => `test/${path}`);
    assert.ok(tests.length > 0 && tests.every((path) => existsSync(new URL(path, root))), promise);
  }
});
