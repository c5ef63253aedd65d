/**
 * Notifies systemd's watchdog that `watch` is alive.
 *
 * @module
 */

/** Reports while the event loop runs, until it is disposed. It does nothing unless the unit has `WatchdogSec=`. */
export function watchdog(): Disposable {
  const everyMs = Number(Deno.env.get("WATCHDOG_USEC")) / 4_000;
  // Deno has no stable API for the datagram socket. If this fails, systemd restarts the service and logs why.
  // The executable may start other programs only through `timeout`.
  const args = ["10", "systemd-notify", "WATCHDOG=1"];
  const notify = () => Promise.try(() => new Deno.Command("timeout", { args }).output()).catch(() => {});
  const timer = everyMs > 0 ? setInterval(notify, everyMs) : undefined;
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
