/**
 * Downloads the file that `restore --snapshot NODE:/PATH` names.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import type { Fleet, Reply } from "../../model/io/fleet.ts";
import { shellFor } from "../../node/shell.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { writeAll } from "../../state/atomic_write.ts";
import { reasonOf } from "../../state/state_error.ts";

type Downloaded = { readonly path: string; readonly takenMs: number } | { readonly why: string };

const TIMEOUT_MS = 3_600_000;
/**
 * How often the download is tried. The file may change meanwhile, because a member in a restart loop writes to its
 * database at each start.
 */
const TRIES = 3;

/** Stores the file in `folder`, and verifies that the copy equals the file on the node. */
export async function downloadFromNode(
  fleet: Pick<Fleet, "run" | "fetch">,
  node: string,
  from: string,
  folder: string,
): Promise<Downloaded> {
  const path = join(folder, "downloaded-from-node");
  const options = { timeoutMs: TIMEOUT_MS };
  const describe = `${shellFor("quorate_sha256", "")}stat -L -c %Y -- ${quote(from)} && quorate_sha256 ${
    quote(from)
  }`;
  const failed = async (why: string): Promise<Downloaded> => {
    await Deno.remove(path).catch(() => {});
    return { why };
  };
  try {
    await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    for (let left = TRIES; left > 0; left--) {
      using file = await Deno.open(path, { write: true, create: true, truncate: true, mode: 0o600 });
      const hash = createHash("sha256");
      const take = (piece: Uint8Array): Promise<void> => (hash.update(piece), writeAll(file, piece));
      const fetched = await fleet.fetch(node, from, take, { ...options, isLarge: true });
      const reply = fetched.kind === "exited" && fetched.code === 0
        ? await fleet.run(node, describe, options)
        : fetched;
      if (reply.kind !== "exited" || reply.code !== 0) {
        return await failed(`${node}:${from} cannot be read: ${troubleOf(reply)}`);
      }
      const [seconds, sum] = new TextDecoder().decode(reply.stdout).split(/\s+/);
      if (sum === hash.digest("hex")) return { path, takenMs: Number(seconds) * 1000 };
    }
  } catch (error) {
    return await failed(`${node}:${from} cannot be stored as ${path}: ${reasonOf(error)}`);
  }
  return await failed(
    `${node}:${from} changed during each of ${TRIES} downloads. If the member on ${node} keeps restarting, ` +
      "stop it. If the cluster still serves, take a snapshot with `quorate backup` instead",
  );
}

function troubleOf(reply: Reply): string {
  switch (reply.kind) {
    case "exited":
      return new TextDecoder().decode(reply.stderr).trim() || `exit code ${reply.code}`;
    case "timedOut":
      return "the download timed out";
    case "unreachable":
      return reply.trouble.detail;
    case "lost":
      return reply.detail;
  }
}
