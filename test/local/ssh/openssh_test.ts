import assert from "node:assert/strict";
import { OpenSsh } from "../../../src/ssh/openssh/client.ts";
import { Warden } from "../../../src/ssh/kill_children.ts";

Deno.test("a connection is gone as soon as its process is, though a program behind it keeps stderr open", async () => {
  const warden = new Warden();
  const process = await warden.start(["sh", "-c", "sleep 60 & exit 3"]);
  const connection = new OpenSsh("n", process, { socket: "/dev/null", config: "/none" }, warden);
  assert.equal(connection.gone, undefined);
  await process.status;
  assert.equal(connection.gone, "ssh ended with exit code 3");
  await connection.close();
  await warden.close();
});
