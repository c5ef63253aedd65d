/**
 * `publish:` writes the client addresses to files and passes them to commands, whenever they differ from what was published.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { inventoryOf } from "../classify/membership/inventory.ts";
import type { Outside } from "../engine/outside.ts";
import { endpointsText, noEndpoints, type Publication } from "../model/network/endpoints.ts";
import { whyNot } from "../features/maintenance/host.ts";
import { quote } from "../playbook/dsl/render.ts";
import { writeAside } from "../state/atomic_write.ts";
import { resolveForWrite } from "../state/links.ts";
import { statePaths } from "../state/paths.ts";
import { here } from "./local_exec.ts";

const TIMEOUT_MS = 30_000;

/**
 * Returns the function that publishes a member list. The last input of each command is recorded in `stateDir`; if that
 * record is lost, the command runs again.
 */
export function publisher(
  publications: readonly Publication[],
  subject: Parameters<typeof inventoryOf>[0],
  stateDir: string,
): NonNullable<Outside["publish"]> {
  const { service, nodes } = subject.target;
  const addressOf = (node: string) => nodes.find((n) => n.name === node)?.address;
  return async (members, onChange = () => {}) => {
    const errors: string[] = [];
    for (const publication of publications) {
      const text = publication.format === "ansible"
        ? inventoryOf(subject, members)
        : endpointsText(service, members, publication.format, addressOf) ??
          { flaw: noEndpoints(publication.format) };
      const id = createHash("sha256").update(JSON.stringify(publication)).digest("hex").slice(0, 16);
      try {
        if (typeof text !== "string") throw new Error(text.flaw);
        await publish(publication, text, join(statePaths(stateDir).published, `${service}-${id}`), onChange);
      } catch (error) {
        errors.push(
          `${publication.file ?? publication.command?.[0]}: ${
            error instanceof Error ? error.message : error
          }`,
        );
      }
    }
    return errors.length === 0 ? undefined : errors.join("; ");
  };
}

async function publish(
  { file, command }: Publication,
  text: string,
  recordPath: string,
  onChange: () => void,
): Promise<void> {
  const isStale = file !== undefined && await contentOf(file) !== text;
  if (!isStale && (command === undefined || await contentOf(recordPath) === text)) return;
  // Clear the record first, so that the next run repeats the command if this run is killed.
  if (command !== undefined) await replaceFile(recordPath, "", 0o600);
  if (isStale) await replaceFile(file, text, 0o644);
  onChange();
  if (command === undefined) return;
  const reply = await here(`printf %s ${quote(text)} | ${command.map(quote).join(" ")}`, {
    timeoutMs: TIMEOUT_MS,
  });
  if (reply.kind !== "exited" || reply.code !== 0) throw new Error(`${command[0]} failed: ${whyNot(reply)}`);
  await replaceFile(recordPath, text, 0o600);
}

const contentOf = (path: string): Promise<string | undefined> =>
  Deno.readTextFile(path).catch(() => undefined);

/** Writes a file atomically. An existing file keeps its mode and owner, and a symbolic link is followed. */
async function replaceFile(link: string, text: string, mode: number): Promise<void> {
  const path = await resolveForWrite(link);
  const before = await Deno.lstat(path).catch(() => undefined);
  if (before !== undefined && !before.isFile) throw new Error("it is not a regular file");
  await Deno.mkdir(dirname(path), { recursive: true });
  const owner = before !== undefined && Deno.uid() === 0
    ? { uid: before.uid ?? 0, gid: before.gid ?? 0 }
    : undefined;
  await writeAside(path, text, (before?.mode ?? mode) & 0o777, owner);
}
