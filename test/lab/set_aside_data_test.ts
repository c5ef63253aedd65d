/**
 * All data is lost, except for what Quorate has set aside. The test follows the procedure that `status` names.
 */
import assert from "node:assert/strict";
import { eachService, onHosts, PATIENCE_MS, WIPE, write } from "./each_service.ts";
import { THREE } from "./managed.ts";
import { advisedIn, commandsOf } from "./procedures.ts";
import { furtherTest } from "./scope.ts";

const ADVICE = /^Next +n3 still has data[^]*? ago\.[^]*?run:\n +quorate (.*)/m;

for (const { name, up, options } of eachService) {
  // A retirement deletes the latch, so a service whose hosts were all retired has no trace but its old data.
  for (const marks of name === "etcd" ? ["with", "without"] : ["with"]) {
    furtherTest(
      `${name}: the steps that status prints bring set-aside data back, ${marks} marks`,
      async () => {
        await using site = await up(`aside${Deno.pid}`);
        // Without snapshots, the data that was set aside is the newest.
        const config = site.config(THREE, { options, policy: { deadAfter: "1s", backup: false } });
        await site.applied(config, PATIENCE_MS);
        await write(site, "kept", "n3");
        await site.exits(config, 0, `rebuild ${site.service} n3 --yes`);
        await onHosts(site, THREE, marks === "with" ? WIPE : `${WIPE}; rm -r /var/lib/quorate`);

        assert.match((await site.quorate(config, "audit")).out, ADVICE);
        const { out } = await site.quorate(config, "status");
        const [, command = ""] = ADVICE.exec(out) ?? assert.fail(out);
        const [aside = "", dir = ""] = advisedIn(out, "copy-data-back", /on n3, from (\S+) to (\S+)\./);
        await site.lab.must("n3", commandsOf("copy-data-back", { aside, dir }).join("\n"));
        await site.exits(config, 0, `${command.replace(/ (-c|--state) \S+/g, "")} --yes-lose-writes`);

        await site.applied(config, PATIENCE_MS);
        await site.mustBe(...THREE);
        assert.ok((await site.noted("n1")).has("kept"));
      },
    );
  }
}
