/** Whatever a host's zoo.cfg says about a first start, its server joins the ensemble, and never serves alone. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

const FOLDER = "/etc/zookeeper/quorate";
const CONFIG = `${FOLDER}/zoo.cfg`;
const FOUR = [...THREE, "n4"];

/** Writes the zoo.cfg of a server that runs alone, with these further lines. */
const writeConfig = (site: Ensemble, host: string, ...lines: readonly string[]): Promise<string> =>
  site.lab.must(
    host,
    `install -d -o zookeeper ${FOLDER} ${DATA}
    printf '%s\\n' dataDir=${DATA} clientPort=2181 tickTime=2000 initLimit=10 syncLimit=5 ${
      lines.join(" ")
    } >${CONFIG}
    chown zookeeper ${CONFIG}`,
  );

/** The settings with which an empty server would lead an ensemble of its own, or would never vote. */
const ownEnsemble = (site: Ensemble, host: string): readonly string[] => [
  `server.1=${site.address(host)}:2888:3888`,
  "standaloneEnabled=true",
  "db.autocreate=true",
  "peerType=observer",
  "4lw.commands.whitelist=srvr,conf",
];

const reinstall = (site: Ensemble, host: string): Promise<string> =>
  site.lab.must(
    host,
    `unit=$(systemctl show -p FragmentPath --value zookeeper); systemctl disable --now zookeeper
    rm -rf "$unit" /etc/systemd/system/zookeeper.service.d /var/lib/quorate ${FOLDER} ${DATA}
    systemctl daemon-reload`,
  );

const SYSTEMCTL = "/usr/local/bin/systemctl";

/** A systemctl that hangs as soon as the unit is enabled, so that a run can be killed at that point. */
const HANGS_ONCE_ENABLED = `#!/bin/sh
[ -e /etc/systemd/system/multi-user.target.wants/zookeeper.service ] || exec /usr/bin/systemctl "$@"
rm ${SYSTEMCTL}; sync; : >/root/enabled; exec sleep 600
`;

for (const membership of ["dynamic", "static"] as const) {
  furtherTest(
    `a server of a ${membership} ensemble joins and is repaired despite its zoo.cfg`,
    async (test) => {
      await using site = await Ensemble.up(`zk1-${membership}`, 4, membership);
      const { lab } = site;
      await site.formed(THREE);
      await site.shell(["n1"], 'create /kept "from the start"');
      const config = site.config(FOUR, {
        policy: { deadAfter: "0s" },
        options: { allowPause: membership === "static" },
      });

      await test.step("a join overrides a list of one, standaloneEnabled, peerType and myid", async () => {
        await writeConfig(site, "n4", ...ownEnsemble(site, "n4"));
        await lab.must("n4", `echo 1 >${DATA}/myid; : >${DATA}/initialize`);
        await site.becomes(...FOUR);
        assert.match(await site.mode("n4") ?? "", /^(leader|follower)$/);
      });

      await test.step("a member with that zoo.cfg is not started on its data, and is repaired without it", async () => {
        await lab.must("n4", "systemctl stop zookeeper");
        await writeConfig(site, "n4", ...ownEnsemble(site, "n4"));
        await site.refuses(config, "S22", { kind: "unsupported", setting: "server.N" });
        await lab.wipe("n4", DATA);
        await site.converges(config, ...FOUR);
        assert.equal(await site.driver.get("n4", "/kept"), "from the start");
      });

      await test.step("a host that boots before its repair has configured it starts no standalone server", async () => {
        await reinstall(site, "n4");
        await writeConfig(site, "n4");
        await lab.must("n4", `cat >${SYSTEMCTL} && chmod +x ${SYSTEMCTL}`, { stdin: HANGS_ONCE_ENABLED });
        await using run = site.start(config, "rebuild", site.service, "n4", "-o", "json");
        await lab.awaits("n4", "test -e /root/enabled", 120_000);
        run.kill("SIGKILL");
        await run.exited;
        await lab.must("n4", `systemctl is-enabled zookeeper && ! grep ^server ${CONFIG}`);
        await lab.kill("n4");
        await lab.boot("n4");
        const hasFailed = async () => (await lab.on("n4", "systemctl is-failed zookeeper")).code === 0;
        await until(
          "the server has exited, or serves",
          async () => await hasFailed() || !!await site.mode("n4"),
        );
        assert.equal(await site.mode("n4"), undefined);
        await site.applied(config, 400_000);
        await site.mustBe(...FOUR);
      });
    },
  );
}
