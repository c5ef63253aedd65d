/** `systemctl enable` creates the aliases of a unit, which other units may already name. */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import { onHost } from "./on_host.ts";

for (
  const [state, isNamed, stays] of [["active", true, false], ["active", false, true], [
    "inactive",
    true,
    true,
  ]] as const
) {
  onHost.test(`an ${state} unit ${stays ? "gets" : "does not get"} an alias that ${isNamed ? "another" : "no other"} unit names`, async (host) => {
    host.unit({ ActiveState: state, UnitFileState: "enabled" });
    host.onSystemctl({
      enable: 'ln -s "$root/unit" "$root/units/new.service"',
      "list-units": isNamed ? "echo not-found" : ":",
    });
    const command = "ln -s ../unit units/old.service && quorate_enable x.service";
    assert.equal((await host.sh(shellFor(command, "") + command)).code, 0);
    assert.deepEqual(host.list("units"), stays ? ["new.service", "old.service"] : ["old.service"]);
    assert.equal(host.calls().some((call) => call.includes("daemon-reload")), state === "inactive");
  });
}
