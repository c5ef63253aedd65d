/** An operator follows the printed procedure that finishes an interrupted change of a static list. */
import assert from "node:assert/strict";
import { until, zkServe } from "../hosts/mod.ts";
import { furtherTest } from "./scope.ts";
import { editLog, OPTIONS, THREE } from "./zookeeper_field_kit.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const ZOO_CFG = "/etc/zookeeper/quorate/zoo.cfg";
const PROCEDURE =
  /Stop and disable ZooKeeper on (\w+)\. On (.+?), set exactly these voters (.+?) Restart ZooKeeper on \2,/;

furtherTest("a diverged server that an old list needs is rebuilt as the refusal advises", async () => {
  await using site = await Ensemble.up("zkfinish", 4, "static", "3.8", OPTIONS);
  const { lab } = site;
  await site.formed([...THREE, "n4"]);
  const config = site.config(THREE);
  await site.killApplyAt(config, /"event":"stepDone","step":\{"id":"remove:n4"/);
  await lab.must("n4", "systemctl stop zookeeper");
  await zkServe(lab, ...THREE);
  await site.shell(["n1"], "create /value before", "create /later x");
  // Server 1 has the lowest id, so it does not win the election after its restart.
  await editLog(lab, "n1", "drop", "/value");
  await lab.must("n1", "systemctl start zookeeper");
  await zkServe(lab, ...THREE);

  // A check finds the missing znode only if it counts on two servers at the same zxid.
  let advice = "";
  await until("the refusal has the procedure", async () => {
    advice = (await site.prints(config, 3, "rebuild coordination n1")).replaceAll(/\s+/g, " ");
    return PROCEDURE.test(advice);
  }, 120_000).catch((error: Error) => assert.fail(`${error.message}: ${advice}`));
  const [, diverged = "", outdated = "", list = ""] = PROCEDURE.exec(advice) ?? assert.fail(advice);
  const hosts = outdated.split(", ");
  const lines = list.match(/server\.\d+=[^`]+/g) ?? assert.fail(advice);
  // No timer runs here, so policy.paused would have no effect.
  await lab.must(diverged, "systemctl disable --now zookeeper");
  for (const host of hosts) {
    await lab.must(host, `sed -i '/^server\\./d' ${ZOO_CFG} && cat >>${ZOO_CFG}`, {
      stdin: `${lines.join("\n")}\n`,
    });
  }
  for (const host of hosts) await lab.must(host, "systemctl restart zookeeper");
  await zkServe(lab, ...hosts);
  await site.exits(config, 0, "rebuild coordination n1");

  await site.converges(config, ...THREE);
  for (const host of THREE) assert.equal(await site.driver.get(host, "/value"), "before", host);
});
