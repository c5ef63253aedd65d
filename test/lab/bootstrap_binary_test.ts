/** On hosts that have only etcd's binaries, Quorate also writes the unit. */
import { Site } from "./kit.ts";

Deno.test("hosts that have only the binary form a cluster, and one more joins", async () => {
  await using site = await Site.up("binary", { hosts: 4, bareBinary: true });
  await site.formed(["n1", "n2", "n3"]);
  await site.mustBe("n1", "n2", "n3");
  const four = await site.formed(["n1", "n2", "n3", "n4"]);
  await site.mustBeSteady(four, "n1", "n2", "n3", "n4");
});
