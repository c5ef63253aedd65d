/** Records alerts instead of sending them. */
import type * as real from "../../../../src/alerts/delivery.ts";
import { current } from "./current.ts";

export * from "../../../../src/alerts/delivery.ts";

export const deliver: typeof real.deliver = (_receiver, message) => {
  current().onAlert(message);
  return Promise.resolve(undefined);
};
