/** The first screen names a slow member and the resource that it lacks. */
import assert from "node:assert/strict";
import { provide } from "../hosts/setup.ts";
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { packetLoss, slowFlushes } from "./slow_faults.ts";

furtherTest("the reports name the follower with a stalling disk or a lossy link", async (test) => {
  await provide({ strace: "delays the flushes of a server", iptables: "drops packets between hosts" });
  await using site = await Site.up("slow", { hosts: 3, netAdmin: true });
  const config = await site.formed(THREE);
  const client = await site.client();
  await client.goesOn("before the faults");
  const screen = async (command: string, ...args: readonly string[]): Promise<string> =>
    (await site.quorate(config, command, ...args)).out.replaceAll(/\s+/g, " ");

  await test.step("the follower with a stalling disk is named", async () => {
    const host = await site.follower();
    {
      await using _fault = await slowFlushes(400)(site, host);
      for (const command of ["status", "audit", "plan"]) {
        assert.match(await screen(command), new RegExp(`Problem .*On ${host}, over \\d+ s, `));
      }
      assert.match(await screen("explain", host), new RegExp(`Probably the disk of ${host}:`));
    }
    const explained = await screen("explain", host);
    assert.match(explained, /time in stalled I\/O \d+% \d+% \d+%/);
    assert.doesNotMatch(explained, /its I\/O was stalled/, "a stall that has ended is not reported");
  });

  await test.step("the follower with a lossy link is named", async () => {
    const host = await site.follower();
    await using _fault = await packetLoss(0.15, "both")(site, host);
    await site.lab.awaits(
      host,
      "iptables -vnxL INPUT | awk '/DROP/ && $1 > 100 { found = 1 } END { exit !found }'",
    );
    assert.match(await screen("status"), new RegExp(`Problem .*${host} .*is slower`));
    assert.match(await screen("explain", host), new RegExp(`Probably the network (of|between) ${host}\\b`));
  });
  await client.judged(THREE);
});
