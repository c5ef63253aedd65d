/**
 * The simulated environment of the command that is running. The other files of this folder read it.
 *
 * @module
 */
import type { Message } from "../../../../src/alerts/message.ts";
import type { Outside } from "../../../../src/engine/outside.ts";
import type { Event } from "../../../../src/model/runs/event.ts";
import type { Service } from "../../../../src/playbook/contract/plugin.ts";

export interface Environment {
  readonly outside: Outside;
  /** The plugin's service, with steps that simulated hosts can run. */
  readonly service: Service;
  /** The config that `--from` finds. */
  readonly config: string;
  onAlert(message: Message): void;
  onEvent(event: Event): void;
}

let environment: Environment | undefined;

export function current(): Environment {
  if (environment === undefined) throw new TypeError("No simulated command is running");
  return environment;
}

/** Until the result is disposed, commands use this environment, and `Date` shows its time. */
export function enter(next: Environment): Disposable {
  const RealDate = Date;
  const { wall } = next.outside.clock;
  environment = next;
  globalThis.Date = new Proxy(RealDate, {
    construct: (target, args) => Reflect.construct(target, args.length === 0 ? [wall()] : args),
    get: (target, key) => key === "now" ? wall : Reflect.get(target, key),
  });
  return {
    [Symbol.dispose]() {
      environment = undefined;
      globalThis.Date = RealDate;
    },
  };
}
