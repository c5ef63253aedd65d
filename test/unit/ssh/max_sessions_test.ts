/** Tests when Quorate opens another SSH connection to the same host. */
import assert from "node:assert/strict";
import { SessionSlots } from "../../../src/ssh/max_sessions.ts";

Deno.test("a refused SSH session limits the connection to the sessions that are running", () => {
  const seats = new SessionSlots();
  for (let i = 0; i < 3; i++) seats.take();
  assert.equal(seats.full, false);
  seats.refused();
  assert.equal(seats.full, true);
});

Deno.test("an SSH session that is refused just as the others end is retried on another connection", () => {
  const seats = new SessionSlots();
  seats.take();
  seats.take();
  seats.free();
  seats.refused();
  assert.equal(seats.full, true);
});

Deno.test("no further connection is tried if the SSH server has never accepted a session", () => {
  const seats = new SessionSlots();
  seats.take();
  seats.refused();
  assert.equal(seats.full, false);
});
