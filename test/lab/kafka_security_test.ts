/** Kafka's controllers with TLS and SASL on real hosts, only with `--long`. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { kafkaKraft } from "../../plugins/kafka-kraft/mod.ts";
import { metadataIn } from "../../plugins/kafka-kraft/wire/partitions.ts";
import { nodeShell } from "../../src/node/shell.ts";
import { bound } from "../../src/authoring/testing/subject.ts";
import { Controllers } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const SECRET = "not-to-be-shown";
const OWN = "listener.name.controller";
const AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";

const login = (password: string, user = "node"): string =>
  `${OWN}.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\
    username="${user}" password="${password}" user_node="${SECRET}" user_guest="${SECRET}";`;
const sasl = (protocol: string): readonly string[] => [
  `listener.security.protocol.map=CONTROLLER:${protocol}`,
  "sasl.mechanism.controller.protocol=PLAIN",
  "sasl.enabled.mechanisms=PLAIN",
  login(SECRET),
  AUTHORIZER,
  "super.users=User:node",
];
const store = (name: string, type: string, file: string): readonly string[] => [
  `${OWN}.ssl.${name}.type=${type}`,
  `${OWN}.ssl.${name}.location=/etc/kafka/${file}`,
  ...type === "PEM" ? [] : [`${OWN}.ssl.${name}.password=${SECRET}`],
];

/** Gives each host `own.*` from one CA, in every format, and `other.*` from no CA. */
async function giveStores(site: Controllers): Promise<void> {
  const names = site.lab.hosts.map(({ address }) => `IP:${address}`).join(",");
  const archive = await site.lab.must(
    "n1",
    `set -e; mkdir -p /etc/kafka; cd /etc/kafka
    make() {
      name=$1; shift
      openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=$name -keyout $name.key -out $name.crt "$@"
      cat $name.key $name.crt >$name.pem
    }
    make ca; make other
    make own -CA ca.crt -CAkey ca.key -addext subjectAltName=${names} -addext basicConstraints=CA:FALSE
    openssl pkcs12 -export -in own.pem -certfile ca.crt -out own.p12 -passout pass:${SECRET}
    tool() { keytool -J-XX:TieredStopAtLevel=1 -noprompt "$@" >&2; }
    tool -importkeystore -srckeystore own.p12 -srcstorepass ${SECRET} \\
      -destkeystore own.jks -deststoretype JKS -deststorepass ${SECRET}
    for type in jks pkcs12; do tool -importcert -file ca.crt -keystore ca.$type -storetype $type -storepass ${SECRET}; done
    chmod 644 *; tar -c * | base64`,
  );
  for (const { name } of site.lab.hosts) {
    await site.lab.must(name, "mkdir -p /etc/kafka; base64 -d | tar -xC /etc/kafka", { stdin: archive });
  }
}

/** Writes the properties file: these lines, after those that `keep` has saved. */
const write = (site: Controllers, host: string, lines: readonly string[]) =>
  site.lab.must(host, `mkdir -p /etc/kafka; touch /root/kept; cat /root/kept - >${site.properties}`, {
    stdin: `${lines.join("\n")}\n`,
  });
const keep = (site: Controllers, host: string) => site.lab.must(host, `cp ${site.properties} /root/kept`);

furtherTest("a node connects with its own credentials, and says why it cannot", async (test) => {
  await using site = await Controllers.up("kafka-secured", 1, "4.4");
  const { lab, unit, data, properties } = site;
  const address = site.address("n1");
  await giveStores(site);
  await write(site, "n1", [
    ...sasl("SASL_SSL"),
    `${OWN}.ssl.client.auth=required`,
    ...store("keystore", "JKS", "own.jks"),
    ...store("truststore", "JKS", "ca.jks"),
  ]);
  const config = await site.formed(["n1"]);
  await keep(site, "n1");

  // The running controller keeps its settings, so further lines change only how Quorate connects.
  const inline = async (file: string) =>
    (await lab.must("n1", `cat /etc/kafka/${file}`)).replaceAll("\n", " \\\n  ");
  const working = {
    JKS: [],
    "a listener on 0.0.0.0": ["listeners=CONTROLLER://0.0.0.0:9093", "advertised.listeners="],
    PKCS12: [...store("keystore", "PKCS12", "own.p12"), ...store("truststore", "PKCS12", "ca.pkcs12")],
    PEM: [...store("keystore", "PEM", "own.pem"), ...store("truststore", "PEM", "ca.crt")],
    "PEM in the properties": [
      `${OWN}.ssl.keystore.key=${await inline("own.key")}`,
      `${OWN}.ssl.keystore.certificate.chain=${await inline("own.crt")}`,
      ...store("keystore", "PEM", "missing"),
    ],
  };
  for (const [name, lines] of Object.entries(working)) {
    await test.step(name, async () => {
      await write(site, "n1", lines);
      await site.mustBeSteady(config);
    });
  }

  const mustSay = async (message: RegExp) => {
    const { code, out, err } = await site.quorate(config, "plan", "-v");
    assert.notEqual(code, 0);
    assert.match(out + err, message);
    assert.ok(!(out + err).includes(SECRET));
  };
  const faults: readonly (readonly [RegExp, ...string[]])[] = [
    [/rejects the login with error 58/, login(`${SECRET}-either`)],
    [/the ACLs do not allow the principal of n1/, login(SECRET, "guest")],
    [/the certificate of \S+ is not accepted/, ...store("truststore", "PEM", "other.crt")],
    [/Hostname mismatch/, "advertised.listeners=CONTROLLER://elsewhere.invalid:9093"],
    [/rejects the node's certificate/, ...store("keystore", "PEM", "other.pem")],
    [/own\.jks is not a JKS or PKCS12 store/, `${OWN}.ssl.keystore.password=${SECRET}-either`],
    [/missing: No such file/, ...store("keystore", "JKS", "missing")],
    [/CONTROLLER uses GSSAPI/, "sasl.mechanism.controller.protocol=GSSAPI"],
  ];
  for (const [message, ...lines] of faults) {
    await test.step(message.source, async () => {
      await write(site, "n1", lines);
      await mustSay(message);
    });
  }

  await test.step("a broker's listener with SCRAM", async () => {
    const urls = `CONTROLLER://${address}:9093,INSIDE://${address}:9092`;
    const digests = ["256", "512"];
    const scram = (digest: string, password = SECRET) => [
      "process.roles=broker,controller",
      `listeners=${urls}`,
      `advertised.listeners=${urls}`,
      "inter.broker.listener.name=INSIDE",
      "listener.security.protocol.map=CONTROLLER:SASL_SSL,INSIDE:SASL_PLAINTEXT",
      "listener.name.inside.sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512",
      `sasl.mechanism.inter.broker.protocol=SCRAM-SHA-${digest}`,
      ...digests.map((one) =>
        `listener.name.inside.scram-sha-${one}.sasl.jaas.config=` +
        `org.apache.kafka.common.security.scram.ScramLoginModule required username="node" password="${password}";`
      ),
      "log.cleaner.dedupe.buffer.size=4194304",
    ];
    await write(site, "n1", scram("512"));
    await lab.must(
      "n1",
      `set -e; systemctl stop ${unit}; find ${data} -mindepth 1 -delete
      rm -rf /var/lib/quorate /etc/systemd/system/${unit}.service.d; systemctl daemon-reload
      runuser -u kafka -- kafka-storage.sh format -t anotherClusterOfKafkaA -c ${properties} --standalone \\
        ${digests.map((one) => `--add-scram 'SCRAM-SHA-${one}=[name=node,password=${SECRET}]'`).join(" ")}
      systemctl start ${unit}`,
    );
    const shell = `${nodeShell}\n${bound({ plugin: kafkaKraft }).service.shell}`;
    const run = (command: string) => lab.on("n1", "sh", { stdin: `${shell}\n${command}\n` });
    const describe =
      `kafka_bash 20 'connect ${address}:9092 INSIDE; call "$describePartitions"; echo "$answer"'`;
    const isAnswered = async () =>
      metadataIn((await run(describe)).stdout.trim())?.clusterId === "anotherClusterOfKafkaA";
    await until("the broker answers", async () => {
      await new Promise((resolve) => setTimeout(resolve, 1_000));
      return await isAnswered();
    });
    assert.equal(await lab.must("n1", "find /run -maxdepth 1 -name 'quorate-tool-*'"), "");
    await write(site, "n1", scram("256"));
    assert.ok(await isAnswered());
    await write(site, "n1", scram("256", "wrong"));
    assert.match((await run(describe)).stderr, /rejects the login with error 58/);
  });
});

const setUps = [
  {
    name: "TLS",
    release: "4.4",
    judge: "cat /etc/kafka/own.pem /etc/kafka/ca.crt >/root/judge.pem",
    lines: [
      "listener.security.protocol.map=CONTROLLER:SSL",
      `${OWN}.ssl.client.auth=required`,
      ...store("keystore", "PKCS12", "own.p12"),
      ...store("truststore", "JKS", "ca.jks"),
      AUTHORIZER,
      "super.users=User:CN=own",
    ],
    wrong: `${OWN}.ssl.truststore.location=/etc/kafka/other.crt\n${OWN}.ssl.truststore.type=PEM`,
  },
  {
    name: "SASL",
    release: "3.9",
    judge: `echo node:${SECRET} >/root/judge.login`,
    lines: sasl("SASL_PLAINTEXT"),
    wrong: login(`${SECRET}-either`),
  },
] as const;

for (const { name, release, judge, lines, wrong } of setUps) {
  furtherTest(`a wiped controller with ${name} is repaired, once it has its credentials`, async () => {
    await using site = await Controllers.up(`kafka-${name.toLowerCase()}`, 3, release);
    if (name === "TLS") await giveStores(site);
    for (const host of THREE) {
      await write(site, host, lines);
      await site.lab.must(
        host,
        `${judge} && useradd -r kafka && chown kafka ${site.properties} && chmod 600 ${site.properties}`,
      );
    }
    const config = await site.formed(THREE);
    const wiped = await site.leader(THREE);
    const before = await site.memberId(wiped);
    await until("a write is acknowledged", () => site.note(wiped, "kept"));
    await site.lab.must(wiped, `systemctl stop ${site.unit} && find ${site.data} -mindepth 1 -delete`);
    const mustRefuse = (message: RegExp) =>
      until(`apply says ${message}`, async () => {
        const { code, out, err } = await site.quorate(config, "apply", "-v");
        assert.notEqual(code, 0);
        assert.ok(!(out + err).includes(SECRET));
        assert.doesNotMatch(out + err, /remove:/);
        return message.test(out + err);
      });
    await write(site, wiped, []);
    await mustRefuse(new RegExp(`but PLAINTEXT on ${wiped}`));
    await write(site, wiped, [...lines, wrong]);
    await mustRefuse(/cannot authenticate/);
    await write(site, wiped, lines.filter((line) => line !== AUTHORIZER));
    await mustRefuse(/sets\s+authorizer.class.name\s+on/);

    await write(site, wiped, lines);
    site.forget();
    await site.converges(config, ...THREE);
    assert.notEqual(await site.memberId(wiped), before);
    assert.ok((await site.noted(wiped)).has("kept"));
    await site.mustBeSteady(config);
    for (const host of THREE) {
      assert.equal(await site.lab.must(host, `stat -c %a ${site.properties}`), "600");
      assert.ok(
        !(await site.lab.must(host, "journalctl; find /var/lib/quorate -type f -exec cat {} +")).includes(
          SECRET,
        ),
      );
    }
  });
}

furtherTest(
  "a copy of the log is queried with TLS and the node's login, beside the running controller",
  async () => {
    await using site = await Controllers.up("kafka-copy", 1, "4.4");
    await giveStores(site);
    await write(site, "n1", [
      ...sasl("SASL_SSL"),
      ...store("keystore", "JKS", "own.jks"),
      ...store("truststore", "JKS", "ca.jks"),
    ]);
    await site.formed(["n1"]);
    // Freeze the controller. Like a controller without a quorum, it then appends no records.
    await site.lab.must("n1", `systemctl kill -s STOP ${site.unit}`);
    await keep(site, "n1");
    const stdin = `${nodeShell}\n${bound({ plugin: kafkaKraft }).service.shell}
    quorate_load_copy metadata ${site.unit}.service ${site.data} kafka_load advice 2>&1`;
    const load = async () => (await site.lab.on("n1", "sh", { stdin, timeoutMs: 400_000 })).stdout;
    assert.match(await load(), /Kafka serves the copy/);
    await write(site, "n1", [login("wrong")]);
    assert.match(await load(), /cannot authenticate/);
  },
);

furtherTest("a node gets its vote only if it and every voter accept each other", async (test) => {
  await using site = await Controllers.up("kafka-trust", 4, "4.4");
  const { lab, unit, properties } = site;
  const FOUR = [...THREE, "n4"];
  await giveStores(site);
  /** SASL over TLS. n4 logs in as `guest`, and the others as `node`. */
  const linesOf = (host: string, superUsers = "User:node;User:guest"): readonly string[] => [
    ...sasl("SASL_SSL"),
    ...store("keystore", "PEM", "own.pem"),
    ...store("truststore", "PEM", "ca.crt"),
    login(SECRET, host === "n4" ? "guest" : "node"),
    `super.users=${superUsers}`,
  ];
  for (const host of FOUR) {
    await write(site, host, linesOf(host));
    await lab.must(
      host,
      `echo node:${SECRET} >/root/judge.login; cat /etc/kafka/own.pem /etc/kafka/ca.crt >/root/judge.pem`,
    );
  }
  const three = await site.formed(THREE);
  const four = site.config(FOUR, { policy: { joinTimeout: "45s" } });
  const edit = (host: string, script: string) =>
    lab.must(host, `sed -i '${script}' ${properties}; systemctl try-restart ${unit} || :`);
  async function mustGetNoVote(message: RegExp): Promise<void> {
    site.forget();
    const { code, err } = await site.quorate(four, "apply", "-v");
    assert.notEqual(code, 0);
    assert.match(err.replaceAll(/\s+/g, " "), message);
    assert.equal((await site.driver.voters("n1")).length, 3);
  }

  await test.step("a follower that does not accept the node is named before any change", async () => {
    const follower = await site.follower();
    await edit(follower, "s/;User:guest$//");
    await site.mustBe(...THREE);
    await mustGetNoVote(
      new RegExp(`n4 could not ask the controller at ${site.address(follower)}:9093.*ClusterAction`),
    );
    assert.equal((await lab.on("n4", `test -e ${site.data}`)).code, 1);
    await edit(follower, "s/^super.users=.*/super.users=User:node;User:guest/");
    await site.converges(three, ...THREE);
  });

  await test.step("a node whose generated super.users lacks the voters stays an observer", async () => {
    await write(site, "n4", linesOf("n4", "User:guest"));
    // Quorate would add the voters' users to any other file.
    await edit("n4", "1i # Ansible managed");
    await mustGetNoVote(/n\d could not ask the controller at \S+ for its vote: .*ClusterAction.*super.users/);
    await edit("n4", "s/^super.users=.*/super.users=User:node;User:guest/");
  });

  await test.step("a node that advertises a name which its certificate lacks stays an observer", async () => {
    await edit("n4", "s,^advertised.listeners=.*,advertised.listeners=CONTROLLER://n4:9093,");
    await mustGetNoVote(/certificate is not valid for 'n4'/);
  });

  await test.step("it joins once they accept each other", async () => {
    await edit("n4", `s,//n4:,//${site.address("n4")}:,`);
    site.forget();
    await site.converges(four, ...FOUR);
  });
});
