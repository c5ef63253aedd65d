import assert from "node:assert/strict";
import type { Message } from "../../../src/alerts/message.ts";
import { emptyFolder, unreachable, withConfig } from "../../files/cli/run.ts";

emptyFolder.test("alert --test sends one message on each channel, and shows the results without a URL's secret", async ({ run, write, dir }) => {
  const told: Message[] = [];
  const server = Deno.serve({ port: 0, hostname: "127.0.0.1", onListen: () => {} }, async (request) => {
    told.push(await request.json());
    return new Response();
  });
  try {
    await Deno.writeTextFile(`${dir}/notify`, "#!/bin/sh\necho cannot write the log >&2\nexit 2\n", {
      mode: 0o755,
    });
    const place = `127.0.0.1:${server.addr.port}`;
    await write(
      "quorate.yaml",
      `${unreachable}alerts: { webhook: "http://${place}/s3cret", command: ["${dir}/notify"] }\n`,
    );
    const { code, out, err } = await run("alert", "--test");
    assert.deepEqual([code, err], [1, ""]);
    assert.equal(
      out,
      `sent    the webhook at ${place}\n` +
        `failed  ${dir}/notify exited with code 2: cannot write the log\n`,
    );
    assert.deepEqual(told.map((m) => [m.kind, m.service]), [["test", "metadata"]]);
    assert.deepEqual([...Deno.readDirSync(`${dir}/state`)], [], "what was printed does not stay");
  } finally {
    await server.shutdown();
  }
});

withConfig.test("alert reports a config without receivers, and explains its usage", async ({ run }) => {
  const none = await run("alert", "--test");
  assert.deepEqual([none.code, none.out], [78, ""]);
  assert.match(none.err, /quorate\.yaml has no alerts/);
  const bare = await run("alert");
  assert.equal(bare.code, 64);
  assert.match(bare.err, /alert --test/);
});

emptyFolder.test("configs of a folder that share a channel send one test message", async ({ run, write, dir }) => {
  await Deno.writeTextFile(`${dir}/notify`, `#!/bin/sh\ncat >>'${dir}/told'\n`, { mode: 0o755 });
  await Deno.mkdir(`${dir}/conf.d`);
  const other = unreachable.replace("metadata:", "locks:").replaceAll("127.0.0.", "127.0.1.");
  for (const [name, text] of [["a", unreachable], ["b", other]] as const) {
    await write(`conf.d/${name}.yaml`, `${text}alerts: { command: ["${dir}/notify"] }\n`);
  }
  const { code, out } = await run("alert", "--test", "-c", "conf.d");
  assert.deepEqual([code, out], [0, `sent    the command ${dir}/notify\n`]);
  const told = (await Deno.readTextFile(`${dir}/told`)).trim().split("\n");
  assert.equal(told.length, 1);
  assert.match(told[0] ?? "", /Alerts for metadata, locks arrive here/);
});
