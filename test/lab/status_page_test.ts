/** The status page in Debian's Chromium. `QUORATE_SCREENSHOTS=FOLDER` keeps a screenshot of each case. */
import assert from "node:assert/strict";
import type { Browser, Page } from "playwright-core";
import { sh } from "../hosts/process.ts";
import { statusPage } from "../../src/features/status/page.ts";
import { fleetPage, troubledPage } from "../unit/features/status/page_samples.ts";
import { HOSTILE } from "../unit/report/fleet_samples.ts";
import { events } from "../unit/report/samples.ts";
import { furtherTest } from "./scope.ts";

const CHROMIUM = "/usr/bin/chromium";

async function launch(): Promise<Browser> {
  if (!await Deno.stat(CHROMIUM).then(() => true, () => false)) {
    console.log("Installing Debian's packages chromium and fonts-dejavu-core.");
    await sh(
      "apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends chromium fonts-dejavu-core",
      [],
      { timeoutMs: 600_000 },
    );
  }
  const { chromium } = await import("playwright-core");
  return await chromium.launch({
    executablePath: CHROMIUM,
    args: ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
  });
}

/**
 * Serves the page on loopback and opens it. Afterwards, the browser must have requested nothing else, and
 * logged nothing.
 */
async function withPage(html: string, test: (page: Page) => Promise<void>): Promise<void> {
  await using server = Deno.serve(
    { port: 0, hostname: "127.0.0.1", onListen: () => {} },
    () => new Response(html, { headers: { "content-type": "text/html" } }),
  );
  await using browser = await launch();
  const page = await browser.newPage();
  const url = `http://127.0.0.1:${server.addr.port}/`;
  const others: string[] = [];
  page.on("request", (request) => request.url() === url || others.push(request.url()));
  // The console reports anything that the page's Content Security Policy blocks.
  page.on("console", (message) => others.push(message.text()));
  await page.goto(url);
  await test(page);
  assert.deepEqual(others, []);
}

/** Runs in the browser. Lists visible text that leaves its section or its bar, and labels that cover each other. */
const LAYOUT_FAULTS = `(() => {
  const faults = [], root = document.documentElement;
  if (root.scrollWidth > root.clientWidth) faults.push("the page scrolls sideways");
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), range = document.createRange();
  while (walker.nextNode()) {
    const text = walker.currentNode;
    range.selectNode(text);
    const own = range.getBoundingClientRect(), box = text.parentElement.closest(".bar, td, th, article, section, body");
    const { left, right } = box.getBoundingClientRect();
    if (own.width > 0 && text.data.trim() && (own.left < left - 1 || own.right > right + 1)) faults.push("cut off: " + text.data);
  }
  for (const track of document.querySelectorAll(".axis, .flags")) {
    const labels = [...track.querySelectorAll(".tick, .flag")].map((one) => [one.textContent, one.getBoundingClientRect()]);
    for (const [text, a] of labels) {
      const covers = ([, b]) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
      if (labels.some(covers)) faults.push("covered: " + text);
    }
  }
  for (const bar of document.querySelectorAll(".lost, .unhealthy, .unreachable, .band")) {
    if (bar.checkVisibility() && bar.getBoundingClientRect().width < 3) faults.push("too thin: " + bar.title);
  }
  return faults;
})()`;

async function assertLayout(page: Page, name: string): Promise<void> {
  const folder = Deno.env.get("QUORATE_SCREENSHOTS");
  for (const width of [400, 800, 1000, 1280]) {
    await page.setViewportSize({ width, height: 900 });
    const papers = new Set<string>();
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      papers.add(await page.evaluate("getComputedStyle(document.body).backgroundColor"));
      if (folder && [400, 1280].includes(width)) {
        await page.screenshot({ path: `${folder}/${name}-${width}-${colorScheme}.png`, fullPage: true });
      }
      assert.deepEqual(await page.evaluate(LAYOUT_FAULTS), [], `${name} at ${width} pixels`);
    }
    assert.equal(papers.size, 2);
  }
}

furtherTest(
  "the page of one service fits a phone and a desktop, and shows the times of a short outage",
  () =>
    withPage(statusPage(troubledPage()), async (page) => {
      await assertLayout(page, "one");
      assert.match(
        await page.innerText(".incidents"),
        /2026-01-02 01:40:10\s+52\.0s\s+quorum lost for 47\.0s/,
      );
      const band = await page.locator(".outage .band").boundingBox();
      assert.ok(band !== null && band.width > 400, "the incident has a chart of its own");
    }),
);

furtherTest(
  "the page of 60 services fits too, and a quiet service stays open after a reload",
  () =>
    withPage(statusPage(fleetPage(60)), async (page) => {
      await assertLayout(page, "sixty");
      const names = await page.locator(".overview a").allInnerTexts();
      assert.deepEqual([names.length, ...names.slice(0, 3)], [60, "locks", "service-7", "service-0"]);
      const quiet = page.locator('[id*="long-name"]');
      assert.equal(await quiet.isVisible(), false);
      await page.click('a[href*="long-name"]');
      await page.reload();
      assert.equal(await quiet.isVisible(), true);
      await assertLayout(page, "opened");
    }),
);

furtherTest("text from hosts stays text, and long lines need no sideways scrolling", () => {
  const why = `">${HOSTILE} ${"--endpoints=http://10.0.0.11:2379,".repeat(6)}${"x".repeat(200)}`;
  const end = { event: "runEnded", outcome: "failed", changed: 0, ms: 900, why } as const;
  const runs = [{ run: "r1", service: "locks", events: events("locks", [end]) }];
  return withPage(statusPage({ ...troubledPage(why), runs }), async (page) => {
    assert.equal(await page.title(), "Quorate on mg");
    assert.equal(await page.locator("script, img").count(), 0);
    for (const part of [".diagnosis", ".incidents", ".incident .lines", ".runs"]) {
      assert.ok((await page.innerText(part)).includes(HOSTILE), part);
    }
    await assertLayout(page, "hostile");
  });
});
