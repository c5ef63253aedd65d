/**
 * A member under `Restart=always` that serves for half a second after each start.
 *
 * @module
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import type { Managed } from "./managed.ts";

/**
 * Asserts that `status` never counts a crash-looping follower as healthy. `serves` is bash text that succeeds
 * once the member serves.
 */
export async function mustNotCountCrashLoop(site: Managed, config: string, serves: string): Promise<void> {
  const { lab, unit } = site;
  const host = await site.follower();
  const dropIn = `/etc/systemd/system/${unit}.service.d/crash.conf`;
  const status = async (): Promise<string> => (await site.quorate(config, "status")).out;
  const restarts = async (): Promise<number> =>
    Number(await lab.must(host, `systemctl show -p NRestarts --value ${unit}`));
  await until("all voters count", async () => /tolerates 1 failure/.test(await status()));
  await lab.must(host, "cat >/root/crash", {
    stdin:
      `while :; do until ${serves}; do sleep 0.2; done; sleep 0.5; systemctl kill -s KILL ${unit}; sleep 1; done`,
  });
  await lab.must(
    host,
    `install -D /dev/null ${dropIn}; printf '%s\\n' [Unit] StartLimitIntervalSec=0 [Service] Restart=always RestartSec=0 >${dropIn}
    systemctl daemon-reload; systemd-run -q -u crash bash /root/crash`,
  );
  await until("the first crash", async () => await restarts() > 0);
  let checks = 0;
  await until("three more crashes", async () => {
    assert.doesNotMatch(await status(), /tolerates 1 failure/);
    return ++checks >= 4 && await restarts() > 3;
  }, 300_000);
  await lab.must(
    host,
    `systemctl stop crash; rm ${dropIn}; systemctl daemon-reload; systemctl restart ${unit}`,
  );
  await until("it counts again", async () => /tolerates 1 failure/.test(await status()), 120_000);
}
