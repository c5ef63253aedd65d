/** A member that runs, but is cut off from the others. A restart does not help it, and leaves its unit starting. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { THREE } from "./etcd_field_kit.ts";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

furtherTest("a spare replaces a member whose restart has not helped", async () => {
  await using site = await Site.up("cut-off", { hosts: 4 });
  const config = site.config(THREE, {
    policy: { restartAfter: "1s", replaceAfter: "40s", deadline: "2m" },
    spares: ["n4"],
  });
  await site.apply(config);
  await site.lead("n1", THREE);
  await site.lab.isolate("n3");
  let said = "";
  await until("n4 is a member", async () => {
    const { code, err } = await site.quorate(config, "apply");
    said += err;
    return code === 0 && said.includes("n4");
  }, 300_000).catch((error: Error) => assert.fail(`${error.message}\n${said}`));
  assert.match(said, /kill the process on n3.*has made no progress/s);
  await site.mustBe("n1", "n2", "n4");
});
