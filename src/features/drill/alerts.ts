/**
 * Sends a test alert to each channel, in the form that disturbs least.
 *
 * @module
 */
import { type CommandWrapper, deliver, placeOf } from "../../alerts/delivery.ts";
import { type Message, testMessage } from "../../alerts/message.ts";
import type { Receivers } from "../../config/alerts.ts";
import type { Chosen } from "../../config/config.ts";
import { destinationOf, type Receiver, receiversOf } from "../../config/receivers.ts";
import { advise } from "../../model/advice/advise.ts";
import type { DrillCheck } from "../../model/policy/drill.ts";
import { failed, passed, withoutOutput } from "./test_run.ts";

export type AlertTest = (alerts: Receivers | undefined) => Promise<readonly DrillCheck[]>;

/**
 * Returns a function that tests the alerts of one service. A channel that several of these services share gets one
 * message. `dir` is the state directory.
 */
export function alertTest(services: readonly Chosen[], dir: string, launch?: CommandWrapper): AlertTest {
  const sent = new Map<string, Promise<DrillCheck>>();
  const once = (receiver: Receiver): Promise<DrillCheck> => {
    const key = destinationOf(receiver);
    const names = services.flatMap(({ config, service }) =>
      receiversOf(config.alerts).map(destinationOf).includes(key) ? service.name : []
    );
    const check = sent.get(key) ??
      send(receiver, testMessage(names, Deno.hostname(), new Date().toISOString()), dir, launch);
    sent.set(key, check);
    return check;
  };
  return async (alerts) => {
    const checks = receiversOf(alerts).map(once);
    return checks.length > 0
      ? await Promise.all(checks)
      : [{ part: "alert", subject: "", result: "unused", evidence: "the config has no alerts" }];
  };
}

async function send(
  receiver: Receiver,
  test: Message,
  dir: string,
  launch: CommandWrapper | undefined,
): Promise<DrillCheck> {
  // PagerDuty opens an incident for any alert. A change event uses the same key, and pages nobody.
  const isChange = receiver.format === "pagerduty";
  const error = await deliver(receiver, isChange ? { ...test, kind: "change" } : test, dir, launch);
  return {
    part: "alert",
    subject: receiver.name,
    ...error === undefined
      ? passed(
        `${placeOf(receiver)} accepted a test ${
          isChange ? "as a change event, which pages nobody" : "alert"
        }`,
      )
      : failed(
        withoutOutput(error),
        advise(
          {
            check: `${
              [...receiver.place, receiver.command ? "command" : "webhook"].join(".")
            } and its receiver`,
          },
          { note: "`quorate alert --test` repeats the test" },
        ),
      ),
  };
}
