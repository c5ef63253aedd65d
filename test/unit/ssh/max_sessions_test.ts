/** When another connection to the same host is worth a try. */
import assert from "node:assert/strict";
import { SessionSlots } from "../../../src/ssh/max_sessions.ts";

Deno.test("a server that refuses a command while others run takes no more than those", () => {
  const seats = new SessionSlots();
  for (let i = 0; i < 3; i++) seats.take();
  assert.equal(seats.full, false);
  seats.refused();
  assert.equal(seats.full, true);
});

Deno.test("a refusal that comes when the others have just ended is worth another connection", () => {
  const seats = new SessionSlots();
  seats.take();
  seats.take();
  seats.free();
  seats.refused();
  assert.equal(seats.full, true);
});

Deno.test("a server that never took a command takes none over another connection either", () => {
  const seats = new SessionSlots();
  seats.take();
  seats.refused();
  assert.equal(seats.full, false);
});
