/** The relay of the Kafka plugin, with stores that Java has written, and against a listener on loopback. */
import assert from "node:assert/strict";
import { createHash, createHmac, createPrivateKey, pbkdf2Sync, X509Certificate } from "node:crypto";
import { fileURLToPath } from "node:url";
import { must } from "../hosts/process.ts";
import { hexOf, intOf, type MockKafka, mockKafka, onNode } from "../local/kafka-kraft/mock_kafka.ts";
import { tempFolder } from "../unit/temp_folder.ts";

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const REQUEST = "0012000400";
const ANSWER = "00000001cafe";

/** Sends one request with these properties. Returns the answer, or the error, which must not quote a password. */
async function call({ address }: MockKafka, protocol: string, ...lines: readonly string[]): Promise<string> {
  using folder = tempFolder({
    properties: [`listener.security.protocol.map=CONTROLLER:${protocol}`, ...lines].join("\n"),
  });
  const command = `kafka_bash 20 'connect ${address}; call ${REQUEST}; echo "$answer"'`;
  const { out, err } = await onNode(command, `${folder.path}/properties`);
  assert.doesNotMatch(out + err, /secret/);
  return (out + err).trim();
}

const STORES = [
  `ssl.keystore.location=${pathOf("own.jks")}`,
  "ssl.keystore.password=store-secret",
  "ssl.key.password=key-secret",
  `ssl.truststore.location=${pathOf("ca.jks")}`,
  "ssl.truststore.password=trust-secret",
];

/** The key and the chain of own.jks, as the relay reads them. */
async function ownStore(): Promise<Deno.TlsCertifiedKeyPem> {
  const program = "import runpy, sys; from_jks = runpy.run_path(sys.argv[1])['from_jks']\n" +
    "print(from_jks(open(sys.argv[2], 'rb').read(), 'store-secret', 'key-secret')[0])";
  const relay = pathOf("../../plugins/kafka-kraft/security/relay.py");
  const pem = await must(["/usr/bin/python3", "-IS", "-c", program, relay, pathOf("own.jks")]);
  const at = pem.indexOf("-----BEGIN CERTIFICATE");
  return { key: pem.slice(0, at), cert: pem.slice(at) };
}

Deno.test("a JKS store gives the key of its certificate, and the chain", async () => {
  const { key, cert } = await ownStore();
  const own = new X509Certificate(Deno.readFileSync(pathOf("own.crt")));
  assert.ok(own.checkPrivateKey(createPrivateKey(key)));
  const chain = cert.split(/(?=-----BEGIN)/).map((one) => new X509Certificate(one));
  assert.deepEqual(chain.map(({ subject }) => subject), ["CN=own", "CN=ca"]);
  assert.equal(chain[0]?.fingerprint256, own.fingerprint256);
});

Deno.test("TLS needs the passwords of both JKS stores, a trusted certificate and the right name", async () => {
  await using kafka = mockKafka(() => ANSWER, await ownStore());
  using folder = tempFolder();
  const damaged = Deno.readFileSync(pathOf("own.jks")).slice(0, 900);
  Deno.writeFileSync(`${folder.path}/own.jks`, damaged);
  const wrongStore = (name: string) =>
    new RegExp(`${name}\\.jks is not a JKS or PKCS12 store with the configured`);
  for (
    const [expected, ...lines] of [
      [new RegExp(`^${ANSWER}$`)],
      // Java reads a store without its password, and then verifies no checksum.
      [new RegExp(`^${ANSWER}$`), "ssl.truststore.password="],
      [wrongStore("own"), "ssl.keystore.password=wrong-secret"],
      [wrongStore("own"), "ssl.key.password=wrong-secret"],
      [wrongStore("own"), `ssl.keystore.location=${folder.path}/own.jks`],
      [wrongStore("ca"), "ssl.truststore.password=wrong-secret"],
      [/the certificate of \S+ is not accepted/, "ssl.truststore.location="],
      [/Hostname mismatch/, "advertised.listeners=CONTROLLER://elsewhere.invalid:9093"],
    ] as const
  ) assert.match(await call(kafka, "SSL", ...STORES, ...lines), expected, lines.join());
  assert.deepEqual(kafka.requests, [REQUEST, REQUEST]);
});

Deno.test("a node's principal is the subject of its certificate, unless rules map it, or no certificate is asked for", async () => {
  async function userWith(...lines: readonly string[]): Promise<string> {
    const properties = ["listener.security.protocol.map=CONTROLLER:SSL", ...STORES, ...lines].join("\n");
    using folder = tempFolder({ properties });
    return (await onNode("kafka_own_user", `${folder.path}/properties`)).out.trim();
  }
  const required = "listener.name.controller.ssl.client.auth=required";
  assert.equal(await userWith(required), "CN=own");
  assert.equal(await userWith(required, "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/"), "");
  assert.equal(await userWith(), "ANONYMOUS");
});

/** The user name contains both characters that SCRAM must escape. */
const USER = "no=de,1";
const PASSWORD = "the secret";

interface ServerFaults {
  readonly iterations?: number;
  /** A nonce that the server sends instead of the client's nonce. */
  readonly nonce?: string;
  /** The server accepts any proof, and signs with another password. */
  readonly isImpostor?: boolean;
}

/** The server's side of RFC 5802, in SaslHandshake v1 and SaslAuthenticate v0. It answers other requests at any time. */
function scramServer(bits: number, { iterations = 4096, nonce, isImpostor }: ServerFaults = {}): MockKafka {
  const digest = `sha${bits}`;
  const salt = new TextEncoder().encode("a salt");
  const sign = (key: Uint8Array, text: string): Uint8Array => createHmac(digest, key).update(text).digest();
  const hash = (bytes: Uint8Array): Uint8Array => createHash(digest).update(bytes).digest();
  const salted = pbkdf2Sync(isImpostor ? "another" : PASSWORD, salt, iterations, bits / 8, digest);
  const storedKey = hash(sign(salted, "Client Key"));
  const saying = (text: string): string => `000000000000ffff${intOf(4, text.length)}${hexOf(text)}`;
  const failing = (error: number): string => `00000000${intOf(2, error)}ffff00000000`;
  let start = "";
  let bothNonces = "";
  return mockKafka((request) => {
    if (request.startsWith("00110001")) return failing(request.endsWith(hexOf(`SCRAM-SHA-${bits}`)) ? 0 : 33);
    if (!request.startsWith("00240000")) return ANSWER;
    const message = new TextDecoder().decode(Uint8Array.fromHex(request.slice(28)));
    const [, first, clientNonce] = /^n,,(n=no=3Dde=2C1,r=([^,]+))$/.exec(message) ?? [];
    if (first !== undefined) {
      bothNonces = `${nonce ?? clientNonce}server`;
      const challenge = `r=${bothNonces},s=${salt.toBase64()},i=${iterations}`;
      start = `${first},${challenge}`;
      return saying(challenge);
    }
    const [final, proof = ""] = message.split(",p=");
    const signed = `${start},${final}`;
    const signature = sign(storedKey, signed);
    const clientKey = Uint8Array.fromBase64(proof).map((byte, i) => byte ^ (signature[i] ?? 0));
    const isProven = final === `c=biws,r=${bothNonces}` && hash(clientKey).toHex() === storedKey.toHex();
    return isProven || isImpostor
      ? saying(`v=${sign(sign(salted, "Server Key"), signed).toBase64()}`)
      : failing(58);
  });
}

const logIn = (kafka: MockKafka, bits: number, password = PASSWORD): Promise<string> =>
  call(
    kafka,
    "SASL_PLAINTEXT",
    `sasl.mechanism.controller.protocol=SCRAM-SHA-${bits}`,
    `listener.name.controller.scram-sha-${bits}.sasl.jaas.config=ScramLoginModule required \\`,
    `  username="${USER}" password="${password}";`,
  );

for (const [bits, other] of [[256, 512], [512, 256]] as const) {
  Deno.test(`SCRAM-SHA-${bits} logs in with the right password, and never sends it`, async () => {
    await using kafka = scramServer(bits);
    assert.equal(await logIn(kafka, bits), ANSWER);
    assert.match(
      await logIn(kafka, bits, "wrong secret"),
      /^cannot authenticate: .* with error 58 \(SASL_AUTHENTICATION_FAILED\)$/,
    );
    assert.match(
      await logIn(kafka, other),
      /^cannot authenticate: .* with error 33 \(UNSUPPORTED_SASL_MECHANISM\)$/,
    );
    assert.ok(!kafka.requests.join().includes(hexOf("secret")));
  });
}

Deno.test("SCRAM sends no request to a server that does not prove the password", async () => {
  // Each fault has the expected number of requests. The client sends no proof for a weak or replayed
  // challenge.
  const faults = [[{ isImpostor: true }, 3], [{ iterations: 4095 }, 2], [{ nonce: "old" }, 2]] as const;
  for (const [fault, messages] of faults) {
    await using kafka = scramServer(256, fault);
    assert.match(await logIn(kafka, 256), /does not prove that it knows the password/);
    assert.equal(kafka.requests.length, messages);
  }
});
