/** Planned stops after which the other members of a real service hold the quorum, or do not. `--filter` chooses a service. */
import assert from "node:assert/strict";
import { eachService, PATIENCE_MS, write } from "./each_service.ts";
import { type Managed, mustExit, type Ran, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const UNITS = "/etc/systemd/system";
/** A drop-in that makes the stop wait for the test, so that the fault begins after all rules have allowed the stop. */
const SLOW_STOP = "[Service]\nExecStop=+/bin/sh -c 'touch /stopping; until [ -e /go ]; do sleep 0.1; done'\n";
const dependentOf = (unit: string): string =>
  `[Unit]\nAfter=${unit}\nRequires=${unit}\n[Service]\nExecStart=/bin/sleep infinity\n`;

const othersThan = (node: string): readonly [string, string] => {
  const [first = "", second = ""] = THREE.filter((name) => name !== node);
  return [first, second];
};
const isActive = (site: Managed, node: string): string => `systemctl is-active ${site.unitOn(node)}`;
const isStopped = (site: Managed, node: string): string =>
  `[ "$(systemctl show -p MainPID --value ${site.unitOn(node)})" = 0 ]`;
const isUnmarked = ({ service }: Managed): string =>
  `cd /var/lib/quorate/${service} && ! grep -qs '^node.*=[0-9]* ' maintenance && test ! -e fenced`;

/** Prepares a cut between the two other voters for the next stop on this node. The result awaits that stop, and cuts. */
async function prepareCut(site: Managed, node: string): Promise<() => Promise<void>> {
  const { lab } = site;
  const dropIns = `${UNITS}/${site.unitOn(node)}.service.d`;
  const install =
    `mkdir -p ${dropIns}; cat >${dropIns}/slow.conf; rm -f /stopping /go; systemctl daemon-reload`;
  await lab.must(node, install, { stdin: SLOW_STOP });
  return async () => {
    await lab.awaits(node, "test -e /stopping", 120_000);
    await lab.cutPair(...othersThan(node));
    await lab.must(node, "touch /go");
    await lab.awaits(node, isStopped(site, node), 60_000);
  };
}

async function mustBeUndone(site: Managed, config: string, node: string, command: () => Promise<Ran>) {
  const { lab } = site;
  const cutAtStop = await prepareCut(site, node);
  const running = command();
  const healAfterUndo = async (): Promise<void> => {
    await cutAtStop();
    await lab.awaits(node, isActive(site, node), 90_000);
    await lab.heal();
  };
  const [ran, healed] = await Promise.allSettled([running, healAfterUndo()]);
  assert.equal(ran.status, "fulfilled");
  const { out, err } = mustExit(ran.value, 1, `the stop of ${node}`);
  console.log(out + err);
  assert.equal(healed.status, "fulfilled", "the member was started while the others were cut off");
  assert.match(out + err, new RegExp(`the quorum without ${node}[^]*undid "(stop|fence) `));
  await lab.must(node, `${isUnmarked(site)} && systemctl is-enabled ${site.unitOn(node)}`);
  await site.converges(config, ...THREE);
  assert.ok((await site.noted(node)).has("before"));
}

async function mustBeKept(site: Managed, config: string, node: string): Promise<void> {
  console.log(await site.prints(config, 0, `maintain ${node}`));
  await site.lab.must(node, `${isStopped(site, node)} && ! { ${isUnmarked(site)}; }`);
  const [other] = othersThan(node);
  assert.notEqual(await site.driver.findLeader(othersThan(node)), undefined, "the others have a leader");
  await write(site, `without-${node}`, other);
  await site.exits(config, 0, `maintain ${node} --done`);
}

const STATIC = "a static ensemble";
const services = [
  ...eachService,
  { name: STATIC, up: (lab: string) => Ensemble.up(lab, 3, "static") },
];

for (const { name, up } of services) {
  furtherTest(
    `${name}: a stop is kept only if the others hold the quorum without the member`,
    async (test) => {
      await using site: Managed = await up("stop");
      const { lab } = site;
      const config = await site.formed(THREE);
      await write(site, "before");

      await test.step("the maintenance of a healthy follower and of the leader begins", async () => {
        await mustBeKept(site, config, await site.follower());
        await mustBeKept(site, config, await site.leader(THREE));
      });

      await test.step("the stop of the leader is undone, and the operator's command does not run", async () => {
        const node = await site.leader(THREE);
        await lab.must(node, `cat >${UNITS}/dependent.service`, {
          stdin: dependentOf(`${site.unitOn(node)}.service`),
        });
        await lab.must(node, "systemctl daemon-reload && systemctl start dependent");
        await mustBeUndone(
          site,
          config,
          node,
          () => site.quorate(config, "maintain", node, "--", "touch /worked"),
        );
        await lab.must(node, "test ! -e /worked && systemctl is-active dependent");
        await lab.must(
          node,
          `systemctl stop dependent; rm ${UNITS}/dependent.service; systemctl daemon-reload`,
        );
      });

      await test.step("the fence of a follower for a rebuild is undone, and its data stays", async () => {
        const node = await site.follower();
        const inode = (): Promise<string> => lab.must(node, `stat -c %i ${site.dataOn(node)}`);
        const before = await inode();
        await mustBeUndone(
          site,
          config,
          node,
          () => site.quorate(config, "rebuild", site.service, node, "--yes"),
        );
        assert.equal(await inode(), before);
      });

      // A static ensemble cannot shrink to two servers without a pause, so S6 refuses that anyway.
      if (name === STATIC) return;
      await test.step("the removal of the leader is refused if the others cannot reach each other", async () => {
        const others = othersThan(await site.leader(THREE));
        await lab.cutPair(...others);
        assert.match(await site.prints(site.config(others), 3, "apply"), /S28/);
        await lab.heal();
        await site.mustBe(...THREE);
      });

      if (name !== "Ceph") {
        return;
      }
      await test.step("after a killed run, the old leader's lease lets no maintenance begin", async () => {
        const node = await site.leader(THREE);
        const cutAtStop = await prepareCut(site, node);
        const killed = site.start(config, "maintain", node);
        await cutAtStop().finally(() => killed.kill("SIGKILL"));
        await killed.exited;
        const repeated = await site.quorate(config, "maintain", node);
        console.log(repeated.out + repeated.err);
        assert.notEqual(repeated.code, 0);
        for (const host of THREE) {
          await lab.must(host, isUnmarked(site));
        }
        await site.quorate(config, "apply");
        await lab.awaits(node, isActive(site, node), PATIENCE_MS);
        await write(site, "after-kill", node);
      });
    },
  );
}
