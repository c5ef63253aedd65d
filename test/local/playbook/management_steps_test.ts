/** `webhook` as the management node runs it, against a server on loopback. */
import assert from "node:assert/strict";
import { local, secret, sh, type Step, webhook } from "../../../mod.ts";
import { hereWithSecrets } from "../../../src/manager/secrets/delivery.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { flawOf } from "../../../src/playbook/dsl/validate_step.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

const BODY = { text: `it's "n4" $(id) \\ %s @file\nü` };

function scriptOf({ action }: Step): string {
  assert.ok(action.do === "run");
  return renderCommand(action.command, () => "");
}

Deno.test("a local step is complete without options", () => {
  assert.equal(flawOf(local("log", sh`true`)), undefined);
});

for (const [status, code] of [[204, 0], [302, 1], [500, 1]] as const) {
  Deno.test(`a webhook gets its body and secrets unchanged, and the status ${status} gives ${code}`, async () => {
    const received: unknown[] = [];
    await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
      const { pathname, search } = new URL(request.url);
      received.push([pathname + search, request.headers.get("authorization"), await request.json()]);
      return new Response(null, { status, headers: { location: "/elsewhere" } });
    });
    const url = `http://127.0.0.1:${server.addr.port}/T0/hidden?a[]=1&b=%20`;
    using folder = tempFolder({ "secrets.env": `CHAT_URL=${url}\n`, token: "t0k#en=\n" });
    const script = scriptOf(
      webhook("chat", secret({ env: "CHAT_URL" }), BODY, { token: secret({ file: "token" }) }),
    );
    assert.doesNotMatch(script, /hidden|t0k/);
    const reply = await hereWithSecrets(folder.path)(script, { timeoutMs: 30_000 });
    assert.ok(reply.kind === "exited");
    assert.deepEqual([reply.code, new TextDecoder().decode(reply.stderr)], [
      code,
      code ? `the webhook answered ${status}\n` : "",
    ]);
    assert.deepEqual(received, [["/T0/hidden?a[]=1&b=%20", "Bearer t0k#en=", BODY]]);
  });
}

Deno.test("a secret in a webhook's body is an error, because the plan would show the body", () => {
  assert.throws(
    () => webhook("chat", "http://127.0.0.1/", { key: secret({ env: "KEY" }) }),
    /its body has a secret/,
  );
});
