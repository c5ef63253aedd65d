/** S18: a downloaded snapshot is kept only if it arrived intact. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { fetch, node, step } from "../../../mod.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { fetchFile } from "../../../src/engine/steps/download.ts";
import type { Reply } from "../../../src/model/io/fleet.ts";
import { host, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ends, exited, hashing, World } from "./world.ts";

const sha256 = (text: string) => createHash("sha256").update(text).digest("hex");

async function fetching(
  sent: string,
  arrives: string | Reply,
  write = (_: Uint8Array) => Promise.resolve(),
  size?: number,
) {
  const did: string[] = [];
  const ran: string[] = [];
  const session = hashing("quorate_sha256", sha256(sent), ran);
  const w = new World(target("n1 n2 n3", "n1 n2 n3", { backup: { keep: 7 } }), "n1 n2 n3");
  const hash = createHash("sha256");
  const scene = w.runWith({
    fleet: {
      sizeOf: () => Promise.resolve(size),
      fetch: async (_node, _path, sink) => {
        if (typeof arrives !== "string") return arrives;
        for (const piece of arrives.match(/..?/g) ?? []) await sink(new TextEncoder().encode(piece));
        return exited(0);
      },
    },
    store: {
      snapshot: (kind) =>
        Promise.resolve({
          path: `/backups/${kind}-1`,
          write: async (piece) => {
            await write(piece);
            hash.update(piece);
          },
          sha256: () => hash.copy().digest("hex"),
          keep(count, onDelete) {
            onDelete?.("/backups/old");
            return Promise.resolve(void did.push(`keep ${count}`));
          },
          drop: () => Promise.resolve(void did.push("drop")),
        }),
    },
  });
  const emit = (happening: Happening): void =>
    void (happening.event === "deleting" && did.push(happening.path));
  const reply = await fetchFile({ run: scene, emit }, session, {
    do: "fetch",
    from: "/s.db",
    kind: "snapshot",
  }, 1_000);
  return { reply, did, removed: ran.includes("rm -f -- /s.db") };
}
const code = (reply: Reply) => (reply.kind === "exited" ? reply.code : reply.kind);

Deno.test("a verified download is kept, and deleted on the node", async () => {
  const { reply, did, removed } = await fetching("the data", "the data");
  assert.deepEqual([code(reply), did, removed], [0, ["/backups/old", "keep 7"], true]);
});

Deno.test("a file that arrives with another hash is deleted here, stays on the node, and both hashes are reported", async () => {
  const { reply, did, removed } = await fetching("the data", "the dat");
  assert.deepEqual([code(reply), did, removed], [1, ["drop"], false]);
  const said = reply.kind === "exited" ? new TextDecoder().decode(reply.stderr) : "";
  assert.ok(said.includes(sha256("the data")) && said.includes(sha256("the dat")));
});

Deno.test("a large file is verified too", async () => {
  assert.deepEqual((await fetching("the data", "the data", undefined, 2 ** 30)).did, [
    "/backups/old",
    "keep 7",
  ]);
  assert.deepEqual((await fetching("the data", "the date", undefined, 2 ** 30)).did, ["drop"]);
});

Deno.test("a lost connection or a full local disk leaves no partial file", async () => {
  const lost = await fetching("the data", { kind: "lost", detail: "gone" });
  assert.deepEqual([code(lost.reply), lost.did], ["lost", ["drop"]]);
  const full = await fetching("the data", "the data", () => Promise.reject(new Error("No space left")));
  assert.deepEqual([code(full.reply), full.did, full.removed], [1, ["drop"], false]);
  assert.match(
    full.reply.kind === "exited" ? full.reply.here ?? "" : "",
    /\/backups\/snapshot-1 on this machine/,
  );
});

Deno.test("an error of the local disk appears in the alert's text", async () => {
  const backup = step("backup", fetch("/s.db", "snapshot"), {
    on: node(host("n1")),
    effect: { does: "nothing" },
    idempotent: true,
  });
  const w = new World(target("n1 n2", "n1 n2 n3"), "n1 n2 n3", {
    ...fakeService,
    steps: (change, context) => [backup, ...fakeService.steps(change, context)],
  });
  await ends(w, "failed", 0);
  const [failed] = w.told("stepFailed");
  assert.ok(failed?.event === "stepFailed");
  assert.equal(failed.failure.what, "the snapshot: no snapshots here");
  assert.match(failed.failure.next, /on this machine, not on the node/);
});
