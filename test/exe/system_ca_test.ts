/** The executable trusts the system's certificate store, which a private mount namespace replaces here. */
import assert from "node:assert/strict";
import { quorateCommand } from "../hosts/executable.ts";
import { unreachable } from "../files/cli/run.ts";
import { mountTest } from "../needs.ts";
import { tempFolder } from "../unit/temp_folder.ts";
import { run } from "./kit.ts";

const ISSUE = `set -e
  new() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 \\
    -subj "/CN=$name" -keyout "$name.key" -out "$name.crt" "$@"; }
  new company
  new other
  new server -CA company.crt -CAkey company.key -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE
  for ca in company other; do mkdir "$ca"; cp "$ca.crt" "$ca/ca-certificates.crt"; done`;

mountTest("the webhook and the heartbeat reach a server only if the system's store has its CA", async () => {
  using folder = tempFolder();
  const cwd = folder.path;
  const issued = await run("sh", { args: ["-c", ISSUE], cwd });
  assert.equal(issued.code, 0, issued.err);
  const requests: string[] = [];
  await using server = Deno.serve({
    hostname: "127.0.0.1",
    port: 0,
    cert: Deno.readTextFileSync(`${cwd}/server.crt`),
    key: Deno.readTextFileSync(`${cwd}/server.key`),
    onListen: () => {},
  }, ({ method, url }) => {
    requests.push(`${method} ${new URL(url).pathname}`);
    return new Response("OK");
  });
  const url = `https://127.0.0.1:${server.addr.port}`;
  Deno.writeTextFileSync(
    `${cwd}/quorate.yaml`,
    unreachable.replace("policy: {", "policy: { alertAfter: 0s,") +
      `alerts: { webhook: "${url}/hook", heartbeat: "${url}/ping" }\n`,
  );
  const withStore = (store: string, ...args: string[]) =>
    run("unshare", {
      args: [
        "-m",
        "sh",
        "-c",
        'mount --bind "$0" /etc/ssl/certs && exec "$@"',
        store,
        ...quorateCommand(args),
      ],
      env: { HOME: cwd, QUORATE_STATE: `${cwd}/state`, QUORATE_CONFIG: `${cwd}/quorate.yaml` },
      cwd,
    });

  const { out, err } = await withStore("other", "alert", "--test");
  assert.match(out + err, /UnknownIssuer.*certificate store/);
  assert.deepEqual(requests, []);
  const applied = await withStore("company", "apply");
  assert.deepEqual(requests, ["POST /hook", "GET /ping"], applied.err);
});
