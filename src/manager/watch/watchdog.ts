/**
 * Notifies systemd's watchdog that `watch` is alive.
 *
 * @module
 */

/**
 * Pings the watchdog while the event loop runs, until the result is disposed. It does nothing unless the unit has
 * `WatchdogSec=`.
 */
export function watchdog(): Disposable {
  const everyMs = Number(Deno.env.get("WATCHDOG_USEC")) / 4_000;
  // Use `systemd-notify`, because Deno has no stable API for the datagram socket. It runs through `timeout`, the only
  // way that the executable may start other programs. If it fails, systemd restarts the service and logs why.
  const args = ["10", "systemd-notify", "WATCHDOG=1"];
  const notify = () => Promise.try(() => new Deno.Command("timeout", { args }).output()).catch(() => {});
  const timer = everyMs > 0 ? setInterval(notify, everyMs) : undefined;
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
