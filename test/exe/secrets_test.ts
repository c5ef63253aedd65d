/** A hook with secrets, run by the executable from a real cron daemon. */
import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { builtExecutable } from "../hosts/executable.ts";
import { until } from "../hosts/mod.ts";
import { provide } from "../hosts/setup.ts";
import { Site } from "../lab/kit.ts";
import { THREE } from "../lab/managed.ts";
import { furtherTest } from "../lab/scope.ts";

const LIMIT_MS = 240_000;
const TOKEN = `hunter2 'file" $x`;
const PLAYBOOK = `import { management, node, nothing, run, secret, sh, step, withHooks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";
const token = secret({ file: "token" });
const key = secret({ env: "API_KEY" });
const safe = { effect: nothing, idempotent: true } as const;
const processes = sh\`cat /proc/[0-9]*/cmdline >>/root/processes 2>/dev/null\`;
export default withHooks(etcdPlaybook, {
  afterJoin: (f) => f.node.name === "n1" ? [] : [
    step("install", run(sh\`\${processes}; printf %s \${token} | tee /root/received\`), { ...safe, on: node(f.node) }),
    step("announce", run(sh\`\${processes}; printf %s \${key} >/root/received
      [ -e /root/accepts-\${f.node.name} ] || { echo rejected \${key} >&2; exit 1; }\`), { ...safe, on: management }),
  ],
});`;

furtherTest("a hook gets its secrets under cron, and its failure stays in status", async () => {
  await provide({ cron: "the scheduler" });
  const executable = await Deno.readFile(builtExecutable());
  await using site = await Site.up("secrets", { hosts: 4 });
  const { lab } = site;
  const manager = async (command: string, code = 0): Promise<string> => {
    const ran = await lab.on("n4", command, { timeoutMs: LIMIT_MS });
    const output = ran.stdout + ran.stderr;
    console.log(`$ ${command}\n${output.slice(-2500)}`);
    assert.equal(ran.code, code);
    assert.doesNotMatch(output, /hunter2/);
    return output;
  };
  const config = parse(
    await Deno.readTextFile(site.config(THREE, { nodes: THREE, policy: { alertAfter: "0s" } })),
  );
  config.services.metadata.playbook = "./playbook.ts";
  const alerts = { command: ["/usr/bin/tee", "-a", "/root/alerts"] };
  const files = {
    "/usr/local/bin/quorate": executable,
    "/root/.ssh/id_ed25519": await Deno.readFile(`${lab.dir}/id_ed25519`),
    "/root/.ssh/known_hosts": await Deno.readFile(`${lab.dir}/known_hosts`),
    "/etc/quorate/quorate.yaml": stringify({ ...config, ssh: { user: "root" }, alerts }),
    "/etc/quorate/playbook.ts": PLAYBOOK,
    "/etc/quorate/token": `${TOKEN}\n`,
    "/etc/quorate/secrets.env": "API_KEY=hunter2#stored\n",
  };
  for (const [path, stdin] of Object.entries(files)) {
    await lab.must("n4", `install -D -m 700 /dev/stdin ${path}`, { stdin, timeoutMs: LIMIT_MS });
  }

  assert.match(await manager("quorate plan -v"), /file token/);
  await manager(
    "systemctl start cron && quorate schedule install --with cron",
  );
  const hasAlerted = async (): Promise<boolean> =>
    (await lab.on("n4", "grep -q dismiss-hooks /root/alerts")).code === 0;
  await until("cron has formed the cluster, and reported the hook", hasAlerted, LIMIT_MS);
  assert.equal(await lab.must("n2", "cat /root/received"), TOKEN);
  assert.equal(await lab.must("n4", "cat /root/received"), "hunter2#stored");
  // Later runs repeat the hook, and would overwrite the key that the steps below have received.
  await manager("systemctl stop cron; quorate apply --wait");
  assert.match(
    await manager("quorate status --check", 3),
    /afterJoin for n2[^]*rejected\s+\(secret\)[^]*afterJoin for n3/,
  );

  await manager("mv /etc/quorate/token /root");
  assert.match(await manager("quorate apply --wait --retry", 1), /\/etc\/quorate\/token cannot be read/);
  await manager("mv /root/token /etc/quorate; touch /root/accepts-n2");
  await manager("export API_KEY=hunter$((2))-exported; quorate apply --wait --retry -v", 1);
  assert.equal(await lab.must("n4", "cat /root/received"), "hunter2-exported");
  assert.doesNotMatch(await manager("quorate status --check", 3), /hook afterJoin for n2/);
  assert.match(await manager("quorate apply --wait --dismiss-hooks"), /dismissed the hook afterJoin for n3/);
  await manager("systemctl start cron; quorate status --check");

  await manager('quorate journal -v; journalctl -t quorate; grep -o \'"text":"[^"]*\' /root/alerts');
  await manager("grep -rl hunter[2] /var/lib/quorate* /root/alerts /root/processes", 1);
  assert.equal((await lab.on("n2", "grep -q hunter[2] /root/processes")).code, 1);
});
