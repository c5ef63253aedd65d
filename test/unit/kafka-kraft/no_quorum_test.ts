/** Settings with which running controllers elect no leader. */
import assert from "node:assert/strict";
import type { Asked, Asks, NodeReading } from "quorate";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { fatalLine } from "../../../plugins/kafka-kraft/recovery/damage.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import captured from "./asks-4.4.0.json" with { type: "json" };

const { service } = bound({ plugin: kafkaKraft });
const n1 = { name: "n1", host: "n1", address: "10.90.186.11", labels: {} };
const ok = (...lines: readonly string[]): Asked => ({ code: 0, out: `${lines.join("\n")}\n`, err: "" });
const failed = (err: string): Asked => ({ code: 1, out: "", err });

const read = (base: typeof captured.lost, lines: readonly string[], more: Asks = {}): NodeReading =>
  service.read({ ...base, settings: ok(base.settings.out, ...lines), ...more }, n1);
const warnings = ({ notices }: NodeReading): string =>
  notices.filter(({ code }) => code === "coldStart").map(({ text }) => text).join("\n");
const causes = ({ notices }: NodeReading): string =>
  notices.flatMap(({ text, cure }) => cure === undefined ? [] : `${text} => ${cure}`).join("\n");

const sasl = (mechanism: string): readonly string[] => [
  "listener.security.protocol.map=CONTROLLER:SASL_SSL",
  `sasl.mechanism.controller.protocol=${mechanism}`,
];
const rejected = {
  quorum: failed("cannot authenticate: n1:9093 rejects the login with error 58 (SASL_AUTHENTICATION_FAILED)"),
};

// https://github.com/kafka-dev/kafka/issues/106
Deno.test("SCRAM between controllers is reported while the quorum is held", () => {
  const scram = sasl("SCRAM-SHA-512");
  assert.match(warnings(read(captured.follower, scram)), /after a stop of all.*SCRAM-SHA-512.*PLAIN/);
  assert.equal(warnings(read(captured.follower, sasl("PLAIN"))), "");
  assert.equal(warnings(read(captured.follower, scram.slice(1))), "");
  // This controller has loaded the credentials, so the quorum is lost for another reason.
  assert.equal(causes(read(captured.lost, scram)), "");
});

// https://github.com/bitnami/containers/issues/41415
Deno.test("a rejected SCRAM login names the mechanism as the cause, unless the voter is alone", () => {
  const scram = sasl("SCRAM-SHA-256");
  const alone = [...scram, "controller.quorum.voters=3001@n1:9093"];
  assert.match(causes(read(captured.lost, scram, rejected)), /SCRAM-SHA-256.*right password.* => .*PLAIN/);
  assert.equal(causes(read(captured.lost, sasl("PLAIN"), rejected)), "");
  assert.equal(causes(read(captured.lost, alone, rejected)), "");
});

/** A FetchResponse with the error -1, and no topics. */
const notReady = { quorum: ok("000000010000000000ffff000000000100") };
const authorizer = (users: string, ...more: readonly string[]): Asks => ({
  authorizer: ok(
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    `super.users=${users}`,
    ...more,
  ),
});

// https://github.com/bitnami/containers/issues/52253
Deno.test("an authorizer that refuses a plaintext listener names the anonymous principal", () => {
  const refused = read(captured.lost, [], { ...notReady, ...authorizer("User:admin") });
  assert.equal(refused.view?.trouble, "the controller answered with error -1 (UNKNOWN_SERVER_ERROR)");
  assert.match(causes(refused), /as User:ANONYMOUS, which is not in super.users=User:admin.* => /);
  assert.match(warnings(read(captured.follower, [], authorizer("User:admin"))), /User:ANONYMOUS/);
  for (
    const asks of [
      authorizer("User:admin; User:ANONYMOUS"),
      authorizer("${file:/etc/users:all}"),
      authorizer("User:admin", "listener.name.controller.principal.builder.class=Own"),
    ]
  ) assert.equal(warnings(read(captured.follower, [], asks)), "");
});

// https://github.com/bitnami/containers/issues/23237
Deno.test("an authorizer that refuses the controllers' SASL user names that user", () => {
  const asks = { ...notReady, user: ok("controller_user") };
  assert.match(
    causes(read(captured.lost, sasl("PLAIN"), { ...asks, ...authorizer("User:user") })),
    /not in super.users=User:user.* => add User:controller_user to super.users/,
  );
  const allowed = authorizer("User:user;User:controller_user");
  assert.equal(causes(read(captured.lost, sasl("PLAIN"), { ...asks, ...allowed })), "");
});

Deno.test("an unknown principal is no cause, even while the controller refuses it", () => {
  const tls = ["listener.security.protocol.map=CONTROLLER:SSL"];
  const asks = { ...authorizer("User:a"), user: ok() };
  assert.equal(warnings(read(captured.follower, tls, asks)), "");
  assert.equal(causes(read(captured.lost, tls, { ...asks, ...notReady })), "");
});

// https://github.com/bitnami/charts/issues/32637
Deno.test("the data of a static quorum needs controller.quorum.voters", () => {
  const asks = { static: ok("yes"), voters: failed("") };
  assert.match(
    causes(read(captured.lost, [], asks)),
    /static quorum.* => restore the former controller.quorum.voters/,
  );
  assert.equal(causes(read(captured.lost, ["controller.quorum.voters=1@n1:9093"], asks)), "");
  assert.equal(causes(read(captured.lost, [], { ...asks, voters: ok("00") })), "");
  const disk = ok(`${captured.lost.disk.out.trim()} blank`);
  assert.equal(causes(read(captured.lost, [], { ...asks, disk })), "");
});

// https://github.com/bitnami/containers/issues/71831
Deno.test("the error in the start of a broker is the fatal one", () => {
  const cause = "ConfigException: Extended key usage does not permit use for TLS client authentication";
  const log = [
    "ERROR kafka.server.BrokerServer - Fatal error during broker startup. Prepare to shutdown",
    `org.apache.kafka.common.config.${cause}`,
    "ERROR Exiting Kafka due to fatal exception during startup.",
  ];
  assert.deepEqual(fatalLine(log.join("\n")), { line: cause, damaged: false });
});

Deno.test("a controller has never joined only if it has epoch 0 and no log", () => {
  const { lost } = captured;
  const disk = ok(`${lost.disk.out.trim()} blank`);
  const quorum = ok(lost.quorum.out.trim().replace("ffffffff00000004", "ffffffff00000000"));
  assert.equal(read(lost, [], { disk, quorum }).view?.neverJoined, true);
  assert.equal(read(lost, [], { disk }).view?.neverJoined, undefined);
  assert.equal(read(lost, [], { quorum }).view?.neverJoined, undefined);
});
