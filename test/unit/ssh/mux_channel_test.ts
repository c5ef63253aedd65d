import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { MuxChannel } from "../../../src/ssh/openssh/mux_channel.ts";
import { field, fieldAt, MESSAGE, uint32 } from "../../../src/ssh/openssh/wire.ts";

const NAMES = new Map(Object.entries(MESSAGE).map(([name, type]) => [type as number, name]));
const WINDOW = 2 * 1024 * 1024;

/** A fake server that has opened the channel with the number 7. `room` is its window size in bytes. */
function opened(room = 1_000_000) {
  const sent: { readonly what: string; readonly message: Buffer }[] = [];
  const heard: string[] = [];
  let taken: Promise<void> | undefined;
  const channel = new MuxChannel(3, "true", {
    stdout: (piece) => (heard.push(`out ${piece.length}`), taken),
    stderr: (piece) => void heard.push(`err ${piece.length}`),
  }, (type, ...fields) => sent.push({ what: NAMES.get(type) ?? "", message: Buffer.concat(fields) }));
  const says = (type: number, ...fields: readonly Uint8Array[]) => channel.take(type, Buffer.concat(fields));
  says(MESSAGE.opened, uint32(7), uint32(room), uint32(32_768));
  return {
    channel,
    sent,
    heard,
    says,
    whats: () => sent.map(({ what }) => what),
    holdUp: (until: Promise<void>) => taken = until,
  };
}

const exits = (code: number) => [field("exit-status"), Uint8Array.of(0), uint32(code)];

Deno.test("an SSH channel delivers all output of a command, and then its exit code", async () => {
  const { channel, says, heard, whats, sent } = opened();
  assert.equal(`${fieldAt(sent[1]?.message ?? Buffer.alloc(8), 4)}`, "exec");
  says(MESSAGE.success);
  await channel.begun(1_000);
  says(MESSAGE.data, field("early"));
  assert.deepEqual(heard, [], "nobody listens before the first word is sent");
  channel.write(Buffer.from("script"));
  channel.end();
  says(MESSAGE.request, ...exits(7));
  says(MESSAGE.extended, uint32(1), field("no"));
  says(MESSAGE.eof);
  says(MESSAGE.close);
  assert.deepEqual(await channel.ended, { kind: "exited", code: 7 });
  assert.deepEqual(heard, ["out 5", "err 2"]);
  assert.deepEqual(whats(), ["open", "request", "data", "eof", "close"]);
});

Deno.test("an SSH channel reports an exit code only after all output, even if the connection drops", async () => {
  const cut = opened();
  const whole = opened();
  for (const { channel, says } of [cut, whole]) {
    says(MESSAGE.success);
    channel.write(Buffer.from("x"));
    says(MESSAGE.request, ...exits(0));
  }
  whole.says(MESSAGE.eof);
  for (const { channel } of [cut, whole]) channel.lose("the host went away");
  assert.deepEqual(await cut.channel.ended, { kind: "lost", detail: "the host went away" });
  assert.deepEqual(await whole.channel.ended, { kind: "exited", code: 0 });
});

Deno.test("an SSH channel answers the server's keepalive request", () => {
  const { says, whats } = opened();
  says(MESSAGE.request, field("keepalive@openssh.com"), Uint8Array.of(1));
  assert.equal(whats().at(-1), "failure");
});

Deno.test("an SSH channel respects the server's window, and sends EOF after the last input", () => {
  const { channel, says, whats, sent } = opened(4);
  channel.write(Buffer.from("abcdef"));
  channel.end();
  assert.equal(`${fieldAt(sent.at(-1)?.message ?? Buffer.alloc(8), 4)}`, "abcd");
  says(MESSAGE.window, uint32(100));
  assert.deepEqual(whats().slice(2), ["data", "data", "eof"]);
});

Deno.test("an SSH channel extends its window only after the output was consumed", async () => {
  const { channel, says, whats, holdUp, heard } = opened();
  const free = Promise.withResolvers<void>();
  holdUp(free.promise);
  channel.write(Buffer.from("x"));
  says(MESSAGE.data, field(new Uint8Array(WINDOW / 2)));
  says(MESSAGE.data, field("next"));
  assert.deepEqual([heard.length, whats().includes("window")], [1, false]);
  free.resolve();
  await new Promise((resolve) => setTimeout(resolve));
  assert.deepEqual([heard.length, whats().includes("window")], [2, true]);
});

Deno.test("a command that the SSH server refuses is reported as not started", async () => {
  const refused = opened();
  refused.says(MESSAGE.failure);
  await assert.rejects(refused.channel.begun(1_000), /starts no command/);
  assert.equal(refused.whats().at(-1), "close");
});

Deno.test("an SSH channel does not hang if the server closes the session without a reply", async () => {
  const { channel, says } = opened();
  says(MESSAGE.close);
  await assert.rejects(channel.begun(60_000), /ended without/);
});

Deno.test("an SSH channel sends no input to a command that has already exited", async () => {
  const { channel, says, whats } = opened();
  says(MESSAGE.success);
  says(MESSAGE.request, ...exits(1));
  says(MESSAGE.eof);
  says(MESSAGE.close);
  channel.write(Buffer.from("script"));
  channel.end();
  says(MESSAGE.request, field("keepalive@openssh.com"), Uint8Array.of(1));
  assert.deepEqual(whats(), ["open", "request", "close"]);
  assert.deepEqual(await channel.ended, { kind: "exited", code: 1 });
});
