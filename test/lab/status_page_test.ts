/** The status page in Debian's Chromium. `QUORATE_SCREENSHOT=FILE.png` keeps a screenshot. */
import assert from "node:assert/strict";
import { sh } from "../../lab/process.ts";
import { statusPage } from "../../src/report/status_page.ts";
import { hostilePage } from "../unit/report/fleet_samples.ts";
import { furtherTest } from "./scope.ts";

furtherTest("Chromium shows hostile text as text, and loads nothing but the page", async () => {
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
    return new Response(statusPage(hostilePage), { headers: { "content-type": "text/html" } });
  });
  try {
    const dom = await sh(
      `chromium --headless --no-sandbox --disable-gpu --disable-background-networking --no-proxy-server \\
        --host-resolver-rules='MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' --user-data-dir="$1" \\
        --window-size=1100,1650 --screenshot="$2" --dump-dom "$3" 2>/dev/null`,
      [dir, Deno.env.get("QUORATE_SCREENSHOT") ?? `${dir}/page.png`, `http://127.0.0.1:${server.addr.port}/`],
      { timeoutMs: 120_000 },
    );
    assert.match(dom, /<title>Quorate on mg<\/title>[^]*n3 is down[^]*&lt;script&gt;[^]*Timeline/);
    assert.doesNotMatch(dom, /<script|<img/);
    assert.deepEqual(requested, ["/"]);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
