/** The binary of a running member was replaced, so its next start would be an unplanned upgrade. */
import assert from "node:assert/strict";
import type { EtcdVersion } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { variants } from "./scope.ts";

const three = ["n1", "n2", "n3"];

interface Exchange {
  readonly installed: EtcdVersion;
  readonly nextStart: string;
  readonly rule: string;
}

/** etcd 3.7 is built from source, which takes minutes on a new machine. */
const exchanges = variants<Exchange>(
  [{
    installed: "3.4",
    nextStart: "a downgrade",
    rule: "a member's version must not be older than the cluster version",
  }],
  [{
    installed: "3.7",
    nextStart: "an upgrade",
    rule: "minor versions in a cluster must not differ by more than one",
  }],
);

for (const [{ installed, nextStart, rule }, test] of exchanges) {
  test(`a restart for settings is not ${nextStart} by accident, and status reports what is installed`, async () => {
    await using site = await Site.up("exchanged", { hosts: 3, etcd: "3.5" });
    await site.formed(three);
    await site.lab.installEtcd("n2", installed);
    const slower = site.config(three, { options: { env: { ETCD_HEARTBEAT_INTERVAL: "150" } } });

    const status = await site.quorate(slower, "status");
    assert.match(
      status.out,
      RegExp(
        `n2: etcd 3.5.\\d+ is running, but ${installed}.\\d+ is installed: the next start is ${nextStart}`,
      ),
    );
    // The exit code is 5, because the other members are reconfigured before the refusal.
    const refused = await site.apply(slower, 5);
    assert.match(refused.err, RegExp(`S22 +${rule}`));
    await site.mustBe(...three);
    assert.match(await site.lab.must("n2", "readlink /proc/$(pidof etcd)/exe"), /etcd \(deleted\)$/);

    await site.lab.installEtcd("n2", "3.5");
    await site.applied(slower);
    await site.mustBeSteady(slower, ...three);
  });
}
