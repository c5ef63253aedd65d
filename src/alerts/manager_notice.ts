/**
 * The alert about an event on the management node that is already over, so that it opens no incident.
 *
 * @module
 */
import type { Config } from "../config/config.ts";
import { destinationOf, receiversOf } from "../config/receivers.ts";
import { serviceStateText } from "../report/state_text.ts";
import { deliver } from "./delivery.ts";
import type { Message } from "./message.ts";

/** Sends the text once to each destination, whatever its `on` lists. Returns the errors. `dir` is the state directory. */
export async function sendNotice(
  configs: readonly Config[],
  text: string,
  dir: string,
): Promise<readonly string[]> {
  const audiences = Map.groupBy(
    configs.flatMap(({ alerts, services }) =>
      receiversOf(alerts).map((receiver) => ({ receiver, services }))
    ),
    ({ receiver }) => destinationOf(receiver),
  );
  const run = crypto.randomUUID();
  const host = Deno.hostname();
  const errors = await Promise.all([...audiences.values()].map((audience) => {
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
    return audience[0] && deliver(audience[0].receiver, message, dir);
  }));
  return errors.filter((error) => error !== undefined);
}
