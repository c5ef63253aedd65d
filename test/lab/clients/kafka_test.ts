/** Two brokers, of which only the first is on a host under `nodes:`. A write needs both. */
import { BROKER_PROPERTIES, startBroker } from "../../hosts/kafka/broker.ts";
import { Controllers } from "../kafka_kit.ts";
import { type Application, FIRST, LAST, newList, Operator } from "./operator.ts";

const HOSTS = ["n7", "n8"];

function brokers(site: Controllers): Application {
  const ask = (command: string): Promise<string | undefined> => site.driver.command("n7", command);
  return {
    hosts: HOSTS,
    names: ["broker.service on n7", site.address("n8")],
    unit: "broker",
    // Also write to a new topic. An existing topic accepts records without any controller, but a new topic
    // works only if both brokers get the metadata.
    async write(value) {
      for (const topic of [value, "values"]) {
        if (await ask(`create ${topic} 2 1 2`) === undefined) return false;
        if (await ask(`produce ${topic} ${value}`) === undefined) return false;
      }
      return true;
    },
    read: () => ask("consume values"),
  };
}

Deno.test(
  "brokers keep their records through the replacement of all controllers and a recovery",
  async () => {
    await using site = await Controllers.up("client-kafka", 8, "4.4");
    const { lab } = site;
    const controllers = [...FIRST, ...LAST];
    const ids = Object.fromEntries(controllers.map((host, index) => [host, `${3001 + index}`]));
    using operator = new Operator(site, brokers(site), {
      nodes: [...controllers, "n7"],
      options: { ids, unofficialRecovery: true },
    });
    await operator.types("apply");
    const cluster = await site.meta("n1", "cluster.id");
    const first = FIRST.map((host) => `${site.address(host)}:9093`);
    await Promise.all(
      HOSTS.map((host, index) => startBroker(lab, host, { id: index + 1, cluster, controllers: first })),
    );
    await operator.writes("installed");

    const plan = await operator.replacesTwo();
    await operator.isRefusedBecauseOf(BROKER_PROPERTIES);
    await lab.each(
      HOSTS,
      `sed -i '/^controller.quorum.bootstrap.servers=/s/=.*/=${newList(plan)}/' ${BROKER_PROPERTIES}`,
    );
    await operator.restarts("updated");
    await operator.confirmsUpdate(await operator.plans(LAST));
    await operator.replacesLast();
    await operator.restartsAndReads("restarted");

    await operator.losesMajority();
    await operator.follows("recover");
    await site.mustBe(...LAST);
    await operator.writes("recovered");
    await operator.restartsAndReads("restarted-again");
  },
);
