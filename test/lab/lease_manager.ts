/**
 * A manager that only takes leases: `lease_manager.ts URL NAME SERVICES`. It loops over its services as a
 * timer would, and works briefly on each service whose lease it gets. It prints lines of the form TIME WORD
 * SERVICE TOKEN. The time of an end is when it began to verify its lease, so a confirmed lease was held at
 * that time.
 */
import { clock } from "../../src/manager/compose.ts";
import { shuffled, sideBySide } from "../../src/manager/parallel.ts";
import { EtcdConnection } from "../../src/lease/etcd.ts";
import { EtcdLeases } from "../../src/lease/leases.ts";

const [url = "", holder = "", count = "0"] = Deno.args;
const services = Array.from({ length: Number(count) }, (_, i) => `s${i + 1}`);
const tell = (word: string, service: string, token = "-", at = Date.now()): void =>
  console.log(at, word, service, token);

for (;;) {
  const leases = new EtcdLeases(
    { ttlMs: 3_000, prefix: "/test/", holder, clock },
    () => Promise.resolve(new EtcdConnection({ endpoints: [url] })),
  );
  await sideBySide(shuffled(services), 5, clock, async (service) => {
    const reply = await leases.of(service, false).take();
    if (reply.kind !== "held") return tell(reply.kind, service);
    await using lease = reply.lease;
    tell("begins", service, lease.token);
    await clock.sleep(100);
    const asked = Date.now();
    const hold = await lease.holds();
    tell(hold.kind === "held" ? "ends" : hold.kind, service, lease.token, asked);
  });
  await leases.close();
}
