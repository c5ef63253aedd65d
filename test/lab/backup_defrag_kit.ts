/**
 * What the tests of backups and defragmentation share: a config with alerts, an S3 server, and a client that writes large values.
 *
 * @module
 */
import { type Lab, until } from "../hosts/mod.ts";
import type { Message } from "../../src/alerts/message.ts";
import type { Site } from "./kit.ts";
import { editConfig } from "./managed.ts";
import { provideWeed } from "./outside_programs.ts";

/** Adds alerts and metrics to a config. Returns a function that takes the alerts that were sent since its last call. */
export function withSignals(config: string): () => readonly Message[] {
  const file = `${config}.alerts`;
  Deno.writeTextFileSync(file, "");
  editConfig(config, (_, all) => {
    all.alerts = { command: ["/bin/sh", "-c", `cat >>${file}; echo >>${file}`] };
    all.metrics = { textfile: `${config}.prom` };
  });
  return () => {
    const lines = Deno.readTextFileSync(file).split("\n").filter((line) => line !== "");
    Deno.writeTextFileSync(file, "");
    return lines.map((line) => JSON.parse(line));
  };
}

/** Puts up to `count` values from n1, and returns the error that stopped it. `$i` in the key is the number of the put. */
export const fill = (site: Site, key: string, count: number, bytes = 1_000_000): Promise<string> =>
  site.lab.must(
    "n1",
    `for i in $(seq ${count}); do head -c ${bytes} /dev/urandom | ` +
      `etcdctl --endpoints=${site.url("n1")} --command-timeout=30s put ${key} 2>&1 >/dev/null || break; done`,
    { timeoutMs: 600_000 },
  );

/** Starts SeaweedFS on the loopback of the lab's management network, and returns a bucket as an entry of `copyTo`. */
export async function s3Server(lab: Lab, dir = `${lab.dir}/s3`) {
  const endpoint = "http://127.0.0.1:8333";
  const credentialsFile = `${dir}/credentials`;
  await Deno.mkdir(`${dir}/data`, { recursive: true });
  const credentials = [{ accessKey: "testkey", secretKey: "testsecret" }];
  const identities = [{ name: "test", credentials, actions: ["Admin", "Read", "Write", "List"] }];
  await Deno.writeTextFile(`${dir}/s3.json`, JSON.stringify({ identities }));
  await Deno.writeTextFile(credentialsFile, "AWS_ACCESS_KEY_ID=testkey\nAWS_SECRET_ACCESS_KEY=testsecret\n");
  lab.spawn([
    await provideWeed(),
    ..."server -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none -volume.max=500"
      .split(" "),
    ..."-master.volumeSizeLimitMB=256 -s3 -s3.port=8333 -s3.port.iceberg=0".split(" "),
    `-dir=${dir}/data`,
    `-s3.config=${dir}/s3.json`,
    `-filer.localSocket=${dir}/filer.sock`,
    `-s3.localSocket=${dir}/s3.sock`,
  ]);
  await until("the bucket exists", async () => {
    await new Promise((resolve) => setTimeout(resolve, 500));
    return (await lab.exec(["sh", "-c", `${S3_CURL} -X PUT ${endpoint}/copies`])).code === 0;
  }, 90_000);
  return { url: "s3://copies/quorate", endpoint, credentialsFile };
}

export const S3_CURL =
  "curl -fsS --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 -u testkey:testsecret -H x-amz-content-sha256:UNSIGNED-PAYLOAD";
