/**
 * The alert about an event on the management node that is already over, so that it opens no incident.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { Config } from "../config/config.ts";
import { destinationOf, receiversOf } from "../config/receivers.ts";
import { serviceStateText } from "../report/state_text.ts";
import { deliver } from "./delivery.ts";
import type { Message } from "./message.ts";

/**
 * Sends the text once to each destination, whatever its `on` lists, and returns the errors. `dir` is the state directory.
 * The existing file `record` lists a hash of each destination that has the text, and is deleted when all have it.
 */
export async function sendNotice(
  configs: readonly Config[],
  text: string,
  dir: string,
  record: string,
): Promise<readonly string[]> {
  const reached = (await Deno.readTextFile(record)).split("\n");
  const audiences = Map.groupBy(
    configs.flatMap(({ alerts, services }) =>
      receiversOf(alerts).map((receiver) => ({ receiver, services }))
    ),
    ({ receiver }) => createHash("sha256").update(destinationOf(receiver)).digest("hex"),
  );
  const run = crypto.randomUUID();
  const host = Deno.hostname();
  const due = [...audiences].filter(([hash]) => !reached.includes(hash));
  const results = await Promise.all(due.map(async ([hash, audience]) => {
    const services = [...new Set(audience.flatMap((one) => one.services.map(({ name }) => name)))];
    const message: Message = {
      schemaVersion: 1,
      kind: "change",
      service: services[0] ?? "quorate",
      ...services.length > 1 && { services },
      outcome: "unfinished",
      text: `${services.join(", ")}: ${text}. (quorate on ${host})`,
      state: serviceStateText(undefined),
      fingerprint: `notice-${run}`,
      time: new Date().toISOString(),
      run,
      host,
      changes: [],
      refusals: [],
    };
    const error = audience[0] && await deliver(audience[0].receiver, message, dir);
    // On a full disk, the record can still be deleted.
    if (error === undefined) await Deno.writeTextFile(record, `${hash}\n`, { append: true }).catch(() => {});
    return error;
  }));
  const errors = results.filter((error) => error !== undefined);
  if (errors.length === 0) await Deno.remove(record);
  return errors;
}
