/** The status page in Debian's Chromium. `QUORATE_SCREENSHOT=FILE.png` keeps a screenshot. */
import assert from "node:assert/strict";
import { sh } from "../../lab/process.ts";
import { statusPage } from "../../src/features/status/page.ts";
import { hostilePage } from "../unit/report/fleet_samples.ts";
import { events } from "../unit/report/samples.ts";
import { furtherTest } from "./scope.ts";

/** Loads a page in a window of this width. Returns its document, and the paths that the browser has requested. */
async function loaded(
  html: string,
  width: number,
  screenshot?: string,
): Promise<{ dom: string; requested: readonly string[] }> {
  await sh(
    "command -v chromium || DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends chromium",
    [],
    {
      timeoutMs: 600_000,
    },
  );
  const dir = await Deno.makeTempDir({ prefix: "quorate-page-" });
  const requested: string[] = [];
  await using server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, (request) => {
    requested.push(new URL(request.url).pathname);
    return new Response(html, { headers: { "content-type": "text/html" } });
  });
  try {
    const dom = await sh(
      `chromium --headless --no-sandbox --disable-gpu --disable-background-networking --no-proxy-server \\
        --host-resolver-rules='MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' --user-data-dir="$1" \\
        --window-size=${width},1650 --screenshot="$2" --dump-dom "$3" 2>/dev/null`,
      [dir, screenshot ?? `${dir}/page.png`, `http://127.0.0.1:${server.addr.port}/`],
      { timeoutMs: 120_000 },
    );
    return { dom, requested };
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
}

furtherTest("Chromium shows hostile text as text, and loads nothing but the page", async () => {
  const { dom, requested } = await loaded(statusPage(hostilePage), 1100, Deno.env.get("QUORATE_SCREENSHOT"));
  assert.match(dom, /<title>Quorate on mg<\/title>[^]*n3 is down[^]*&lt;script&gt;[^]*Timeline/);
  assert.doesNotMatch(dom, /<script|<img/);
  assert.deepEqual(requested, ["/"]);
});

furtherTest("a long cause in the timeline needs no sideways scrolling", async () => {
  const why = `the step failed: ${"--endpoints=http://10.0.0.11:2379,".repeat(6)}`;
  const end = { event: "runEnded", outcome: "failed", changed: 0, ms: 900, why } as const;
  const page = statusPage({
    ...hostilePage,
    runs: [{ run: "r1", service: "locks", events: events("locks", [end]) }],
  });
  // The page's own policy forbids the script that measures it.
  const measured = page.replace(/<meta http-equiv="Content-Security-Policy".*/, "") +
    "<script>const box = document.querySelector('.timeline .table'); document.title = `hidden ${box.scrollWidth - box.clientWidth}`</script>";
  for (const width of [800, 1280]) {
    assert.equal(/<title>(.*)</.exec((await loaded(measured, width)).dom)?.[1], "hidden 0");
  }
});
