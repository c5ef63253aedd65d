import assert from "node:assert/strict";
import { Warden } from "../../../src/ssh/kill_children.ts";

Deno.test("a child process gets a working shell even if the account has no login shell", async () => {
  const warden = new Warden();
  for (const [has, gets] of Object.entries({ "/usr/sbin/nologin": "/bin/sh", "/bin/bash": "/bin/bash" })) {
    const program = await warden.start(["sh", "-c", 'echo "$SHELL"'], { SHELL: has });
    const [said] = await Promise.all([
      new Response(program.stdout).text(),
      program.stderr.cancel(),
      program.stdin.close().catch(() => {}),
    ]);
    assert.equal(said.trim(), gets);
    await program.status;
  }
  await warden.close();
});
