/** One of the initial monitors has never started, and the others have finished the bootstrap without it. */
import assert from "node:assert/strict";
import { Monitors } from "./ceph_kit.ts";
import { furtherTest } from "./scope.ts";

const MARKS = "/var/lib/quorate/storage";

furtherTest("a Ceph monitor that is late for its bootstrap joins the others", async () => {
  await using site = await Monitors.up("ceph-late", 3);
  const { lab } = site;
  const config = site.config(["n1", "n2", "n3"]);
  await site.killApplyAt(config, /"event":"stepDone","step":\{"id":"found:n1"/);
  await lab.must("n3", `cp -p ${MARKS}/intent /root/`);
  await site.reaches(config, "n1", "n2", "n3");
  // Reset n3 to the state that a killed bootstrap would have left.
  const unit = site.unitOn("n3");
  await lab.must(
    "n3",
    `systemctl disable --now ${unit} && rm -r ${site.dataOn("n3")} ${MARKS}/* && mv /root/intent ${MARKS}/`,
  );
  const { out } = await site.exits(config, 0, "apply -o json");
  assert.match(out, /"event":"changeDone","case":"bootstrap","subject":"n3"/);
  assert.doesNotMatch(out, /"id":"found:/);
  await site.mustBe("n1", "n2", "n3");
});
