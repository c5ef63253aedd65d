/**
 * A client that opens a new TLS connection again and again: `deno run -A certs_prober.ts DIR etcd|zookeeper ADDRESS:PORT…`. It verifies
 * the server with DIR/ca.crt, and presents DIR/client.crt. For each attempt it prints `ok`; or `retried` if only the second try, at
 * the next server, succeeded; or `failed`.
 *
 * @module
 */
const [dir, service, ...servers] = Deno.args;
const read = (name: string): string => Deno.readTextFileSync(`${dir}/${name}`);
const files = { caCerts: [read("ca.crt")], cert: read("client.crt"), key: read("client.key") };
const question = new TextEncoder().encode(service === "etcd" ? "GET /version HTTP/1.0\r\n\r\n" : "srvr");
/** The timeout is long, so that a busy machine causes no failed attempt. */
const ANSWER_MS = 15_000;

/** With TLS 1.3 only an answer proves that the server has accepted the client. */
async function ask(server: string): Promise<string | undefined> {
  const [hostname = "", port] = server.split(":");
  using connection = await Deno.connectTls({ hostname, port: Number(port), ...files });
  await connection.write(question);
  return await connection.read(new Uint8Array(1_000)) === null ? "no answer" : undefined;
}

async function errorAt(turn: number): Promise<string | undefined> {
  const server = servers[turn % servers.length] ?? "";
  const late = Promise.withResolvers<string>();
  const timer = setTimeout(() => late.resolve("timed out"), ANSWER_MS);
  const error = await Promise.race([ask(server).catch(String), late.promise]);
  clearTimeout(timer);
  return error && `${server}: ${error}`;
}

for (let turn = 0;; turn++) {
  const first = await errorAt(turn);
  const second = first && await errorAt(turn + 1);
  if (first === undefined) console.log("ok");
  else console.log(second === undefined ? `retried ${first}` : `failed ${first}; ${second}`);
  await new Promise((resolve) => setTimeout(resolve, 150));
}
