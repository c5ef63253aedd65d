/** Tests the join preflight (S12): whether etcd would start on a new node, and the advice if it would not. */
import assert from "node:assert/strict";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import { preflightRefusal } from "../../../src/engine/steps/failed_preflight.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { node, preflightOn, run, sh, step } from "../../../mod.ts";
import { Host, n1 } from "../../unit/node/host.ts";

/** A fake systemctl, which describes the unit and plays the result of the test start. */
const SYSTEMCTL = {
  "--version": 'exec echo "systemd $(cat $root/version) (deb)"',
  cat: "cat $root/text; [ ! -s $root/warns ] || { sleep 0.5; cat $root/warns >&2; }",
  "is-active": "exec cat $root/active",
  start: `
    cp $root/run/quorate-trial-kv.service $root/tried
    cp $root/state/.trial/kv.service/env $root/env
    cp $root/state/.trial/kv.service/etcd $root/wrapper
    mkdir $root/data.quorate-trial/member
    cat $root/says >>$root/state/.trial/kv.service/log
    exit "$(cat $root/code)"`,
  stop: '[ "$2" != --no-block ] || sh $root/state/.trial/kv.service/over',
};

interface Node {
  readonly systemd?: number;
  /** Lines of the unit, under `[Service]`. */
  readonly text?: string;
  readonly shown?: Readonly<Record<string, string>>;
  /** The warnings that systemd prints about the unit's files. */
  readonly warns?: string;
  /** The log output of the test start. */
  readonly says?: string;
  readonly code?: number;
  /** The peer URLs of the existing members. @default one URL that accepts connections */
  readonly peers?: string;
  readonly settings?: readonly string[];
  readonly port?: number;
  /** etcd already runs on the node, so its ports are expected to be in use. */
  readonly runs?: boolean;
}

async function tries(of: Node, more: (host: Host) => readonly string[] = () => []) {
  await using host = new Host();
  using member = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  host.onSystemctl(SYSTEMCTL);
  Deno.copyFileSync("/bin/true", host.path("bin/etcd"));
  const etcd = host.path("bin/etcd");
  host.unit({
    LoadState: "loaded",
    ExecStart: `{ path=${etcd} ; argv[]=${etcd} ; ignore_errors=no ; pid=0 }`,
    EnvironmentFiles: `${host.path("etc/env")} (ignore_errors=yes)`,
    ...of.shown,
  });
  host.write("version", `${of.systemd ?? 252}`);
  host.write(
    "text",
    `# /lib/systemd/system/kv.service\n[Service]\nExecStart=${etcd}\n${
      (of.text ?? "").replace("ROOT", host.root)
    }`,
  );
  host.write("warns", of.warns ?? "");
  host.write("says", of.says ?? "");
  host.write("code", `${of.code ?? 0}`);
  host.write("active", of.runs === true ? "active" : "inactive");
  Deno.mkdirSync(host.path("run"));
  const shell = `${nodeShell}\n${etcdShell}`.replaceAll("/run/systemd/system", host.path("run"));
  const port = of.port ?? 1;
  const settings = [
    "ETCD_NAME=n1",
    `ETCD_DATA_DIR=${host.path("data")}`,
    `ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:${port}`,
    `ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:${port}`,
    ...more(host),
  ];
  host.write("state/kept", "");
  const before = host.list("state");
  const { code, out, err, bytes: stdout } = await host.sh(
    `${shell}\netcd_try kv.service ${host.path("etc/env")} ${
      of.peers ?? `http://127.0.0.1:${member.addr.port}`
    } ${settings.map((s) => `'${s}'`).join(" ")}\n`,
  );
  assert.deepEqual([host.list("state"), host.list("run")], [before, []], "nothing is left of it");
  assert.ok(!host.list(".").some((name) => name.startsWith("data.")), "nor of its disk");
  const stderr = new TextEncoder().encode(err);
  const asked = step("try", run(sh`etcd_try`), { on: node(n1), effect: preflightOn(n1), idempotent: true });
  const no = preflightRefusal(asked, { kind: "exited", code, stdout, stderr });
  assert.equal(code === 0, no === undefined, err);
  const tried = host.list(".").includes("tried") ? host.read("tried").replaceAll(host.root, "") : undefined;
  const env = tried === undefined ? "" : host.read("env");
  const wrapper = tried === undefined ? "" : host.read("wrapper");
  return {
    no: no?.evidence.replaceAll(host.root, ""),
    out: out.replaceAll(host.root, ""),
    tried,
    env,
    wrapper,
  };
}

const FLAGGED = { ExecStart: "{ path=/etcd ; argv[]=/etcd --name=n1 ; ignore_errors=no ; pid=0 }" };
const reached = (line: string) => `quorate-reached\n${line}\n`;
const UNBOUND = "listen tcp [fd00::1]:2380: bind: cannot assign requested address";

Deno.test("S12: a failed test start is refused with etcd's own error", async () => {
  for (
    const [line, told] of [
      [
        `{"level":"fatal","ts":"…","caller":"etcdmain/etcd.go:204","msg":"discovery failed","error":"open /pki/n.key: permission denied","stacktrace":"main"}`,
        "discovery failed: open /pki/n.key: permission denied",
      ],
      [
        "2026-12-18 16:00:00.000000 C | etcdmain: open /pki/n.key: permission denied",
        "etcdmain: open /pki/n.key: permission denied",
      ],
      ["flag provided but not defined: -x", "flag provided but not defined: -x"],
      [UNBOUND, UNBOUND],
    ] as const
  ) {
    const { no } = await tries({ says: reached(line), code: 1 });
    assert.equal(no, `etcd does not start on n1 when kv.service starts it: ${told}`);
  }
});

Deno.test("S12: the test start advertises all peer URLs, also if the unit passes them as a flag", async () => {
  const urls = "http://127.0.0.1:1,http://127.0.0.1:2";
  const command = `/etcd --initial-advertise-peer-urls ${urls}`;
  const shown = { ExecStart: `{ path=/etcd ; argv[]=${command} ; ignore_errors=no ; pid=0 }` };
  const { wrapper } = await tries({ shown }, () => [`ETCD_INITIAL_ADVERTISE_PEER_URLS=${urls}`]);
  assert.ok(wrapper.includes(`'--initial-advertise-peer-urls=${urls}'`), wrapper);
  assert.ok(wrapper.includes("'--initial-cluster=n1=http://127.0.0.1:1,n1=http://127.0.0.1:2'"), wrapper);
});

Deno.test("S12: the test start logs to its output, and so turns log rotation off", async () => {
  const { wrapper } = await tries({ shown: { Environment: "ETCD_ENABLE_LOG_ROTATION=true" } });
  assert.match(wrapper, /'--enable-log-rotation=false'/);
  assert.doesNotMatch((await tries({})).wrapper, /rotation/, "etcd 3.4 does not know that flag");
});

Deno.test("S12: the node is not blamed for a setting that Quorate has changed", async () => {
  const failing = (line: string, ...settings: string[]) =>
    tries({ says: reached(`error verifying flags, ${line}`), code: 1 }, () => settings);
  const forTest = await failing("--initial-cluster has n1=http://a:1 but missing from the URLs");
  assert.equal(forTest.no, undefined);
  assert.match(forTest.out, /not known: etcd rejects ETCD_INITIAL_CLUSTER, which Quorate has changed only/);
  const byName = await failing('unknown auto-compaction-mode "x"', "ETCD_AUTO_COMPACTION_MODE=x");
  assert.match(byName.no ?? "", /with the value that Quorate gives to ETCD_AUTO_COMPACTION_MODE/);
  const byValue = await failing("unexpected TLS cipher suite TLS_NONE", "ETCD_CIPHER_SUITES=TLS_NONE");
  assert.match(byValue.no ?? "", /with the value that Quorate gives to ETCD_CIPHER_SUITES/);
  const ofNode = await failing("open /pki/n.key: permission denied", "ETCD_KEY_FILE=/pki/n.key");
  assert.match(ofNode.no ?? "", /when kv.service starts it/);
});

Deno.test("S12: a node refuses if etcd tries to use another data directory, which is read-only in the test", async () => {
  for (const call of ["mkdir /var/lib/etcd/default", "open /var/lib/etcd/default/.touch"]) {
    const says = reached(`{"error":"cannot access data directory: ${call}: read-only file system"}`);
    const { no } = await tries({ says, code: 1 });
    assert.equal(no, "kv.service lets etcd on n1 keep its data elsewhere than in /data");
  }
});

Deno.test("S12: a test start that could not run is no reason to refuse", async () => {
  for (
    const [of, told] of [
      [{ systemd: 230 }, /is not known: that takes systemd 240/],
      [{ shown: { DynamicUser: "yes" } }, /is not known: kv\.service has DynamicUser/],
      [{ text: "ExecStart=\nExecStart=-+/etcd\n" }, /is not known: kv\.service has ExecStart=\+/],
      [{ code: 1, says: "curl: (7) Network is unreachable\n" }, /is not known: curl/],
      [{ code: 1, says: reached("quorate-ended timeout 9") }, /is not known/],
      [{ code: 1, says: reached("mkdir /wal: read-only file system") }, /is not known/],
      [{ code: 1, says: `quorate-unaddressed\n${reached(UNBOUND)}` }, /is not known/],
      [{ code: 1 }, /is not known/],
      [{ shown: FLAGGED, code: 1, says: "quorate-shared-network\n" }, /is not known: .*no private network/],
      [{ code: 1, says: reached("no /run/kv/conf"), text: "RuntimeDirectory=kv\n" }, /is not known/],
    ] as const
  ) {
    const { no, out } = await tries(of);
    assert.equal(no, undefined);
    assert.match(out, told);
  }
});

Deno.test("S12: a join that must override the unit's flags is refused before systemd 240", async () => {
  const flags = {
    ExecStart: "{ path=/etcd ; argv[]=/etcd --initial-cluster-state=new ; ignore_errors=no ; pid=0 }",
  };
  const { no } = await tries({ shown: flags, systemd: 219 });
  assert.match(no ?? "", /which cluster to join, and it cannot be told otherwise: that takes systemd 240$/);
});

Deno.test("S12: such a join is also refused if systemd cannot mount the wrapper in the test start", async () => {
  const flags = {
    ExecStart: "{ path=/etcd ; argv[]=/etcd --initial-cluster-state=new ; ignore_errors=no ; pid=0 }",
  };
  const { no } = await tries({ shown: flags, code: 1, says: "quorate-ended exit-code 226\n" });
  assert.match(no ?? "", /cannot be told otherwise: systemd cannot mount anything for a unit there$/);
});

Deno.test("S12: what is known to fail is reported without a test start", async () => {
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = taken.addr;
  for (
    const [of, told] of [
      [{ port }, `port ${port} of n1 is in use, but not by this cluster's etcd`],
      [
        { port, warns: "# Warning: kv.service changed on disk\n# Run 'systemctl daemon-reload'\n" },
        `port ${port} of n1 is in use, but not by this cluster's etcd`,
      ],
      [{ peers: "http://127.0.0.1:1" }, "n1 reaches no member at its peer URL: http://127.0.0.1:1"],
      [
        { shown: { ExecStart: "{ path=/docker ; argv[]=/docker run etcd ; ignore_errors=no ; pid=0 }" } },
        "kv.service on n1 starts etcd by /docker, in a container or another unit",
      ],
      [
        { shown: { Environment: "ETCD_DISCOVERY_SRV=a.b" } },
        "kv.service on n1 has etcd find its cluster by discovery (ETCD_DISCOVERY_SRV), and so it cannot join by a list of members",
      ],
      [
        {
          shown: {
            ExecStart: "{ path=/etcd ; argv[]=/etcd --discovery-srv a.b ; ignore_errors=no ; pid=0 }",
          },
        },
        "kv.service on n1 has etcd find its cluster by discovery (--discovery-srv), and so it cannot join by a list of members",
      ],
      [{ shown: { LoadState: "not-found" } }, "there is no unit kv.service on n1"],
      [{ shown: { User: "nobody-at-all" } }, "n1 has no user nobody-at-all, as which kv.service runs etcd"],
      [{ shown: { WorkingDirectory: "/none" } }, "n1 has no directory /none, in which kv.service runs etcd"],
      [
        { shown: { EnvironmentFiles: "/none (ignore_errors=no)" } },
        "n1 has no file /none, which kv.service reads",
      ],
      [
        { shown: { ExecStart: "{ path=/etcd ; argv[]=/etcd --data-dir=/else ; ignore_errors=no ; pid=0 }" } },
        "kv.service lets etcd on n1 keep its data in /else, not in /data",
      ],
    ] as const
  ) {
    const { no, tried } = await tries(of);
    assert.deepEqual([no, tried], [told, undefined]);
  }
});

Deno.test("S12: a certificate for another address is refused with the addresses that it has", async () => {
  const { no } = await tries({}, (host) => {
    const [crt, key] = [host.path("etc/n.crt"), host.path("etc/n.key")];
    const { success } = new Deno.Command("openssl", {
      args: [
        ..."req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=n1 -addext".split(" "),
        "subjectAltName=IP:10.0.0.9",
        ...["-keyout", key, "-out", crt],
      ],
      stderr: "null",
    }).outputSync();
    assert.ok(success);
    return [`ETCD_CERT_FILE=${crt}`];
  });
  assert.equal(no, "the certificate /etc/n.crt of n1 does not name 127.0.0.1, but IP Address:10.0.0.9");
});

/** Certificates of an issuing CA below a root, `int.crt`, and of another CA; `old` has expired. */
const PKI = `set -e
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes" ca="-addext basicConstraints=critical,CA:TRUE"
openssl req -x509 $new -keyout root.key -out root.crt -subj /CN=root $ca
openssl req -x509 $new -keyout other.key -out other.crt -subj /CN=other $ca
openssl req -x509 -CA root.crt -CAkey root.key $new -keyout int.key -out int.crt -subj /CN=issuing $ca
for ca in int other; do
  openssl req -x509 -CA $ca.crt -CAkey $ca.key $new -keyout $ca-n.key -out $ca-n.crt -subj /CN=n \\
    -addext basicConstraints=critical,CA:FALSE -addext subjectAltName=IP:127.0.0.1
done
echo subjectAltName=IP:127.0.0.1 >names
openssl req -new $new -keyout old-n.key -out old.csr -subj /CN=n
openssl x509 -req -in old.csr -CA int.crt -CAkey int.key -CAcreateserial -days -1 -extfile names -out old-n.crt`;

Deno.test("S12: a node and a member trust each other by an issuing CA alone, and not by another one", async () => {
  const dir = await Deno.makeTempDir();
  const { success, stderr } = await new Deno.Command("sh", { args: ["-c", PKI], cwd: dir }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
  const free = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = free.addr;
  free.close();
  const args =
    `s_server -accept 127.0.0.1:${port} -cert int-n.crt -key int-n.key -CAfile int.crt -partial_chain ` +
    "-verify_return_error -Verify 1 -www";
  const member = new Deno.Command("openssl", {
    args: args.split(" "),
    cwd: dir,
    stdout: "piped",
    stderr: "null",
  })
    .spawn();
  const reader = member.stdout.getReader();
  await reader.read();
  const told = async (ca: string) => {
    const of = { peers: `https://127.0.0.1:${port}` };
    const { no } = await tries(of, () => [
      `ETCD_PEER_CERT_FILE=${dir}/${ca}-n.crt`,
      `ETCD_PEER_KEY_FILE=${dir}/${ca}-n.key`,
      `ETCD_PEER_TRUSTED_CA_FILE=${dir}/int.crt`,
    ]);
    return no;
  };
  try {
    assert.doesNotMatch(await told("int") ?? "", /trust/);
    assert.match(await told("old") ?? "", /^the certificate .*old-n.crt of n1 has expired$/);
    assert.match(await told("other") ?? "", /do not trust each other.* is signed by CN ?= ?other/);
  } finally {
    member.kill("SIGKILL");
    await reader.cancel();
    await member.status;
    await Deno.remove(dir, { recursive: true });
  }
});

Deno.test("a test start runs etcd as its unit does, and nothing beside it", async () => {
  const text = `EnvironmentFile=-ROOT/etc/env
LimitNOFILE=65536
ExecStartPre=/bin/hook \\
[Install]
Environment=A=%N
[Install]
WantedBy=multi-user.target

# /run/systemd/system/kv.service.d/zz-quorate-join.conf
[Service]
Restart=no
`;
  const { tried = "" } = await tries({ text, shown: { Id: "own.service" } });
  const own = tried.slice(0, tried.indexOf("Type=notify"));
  assert.equal(
    own,
    "[Unit]\nCollectMode=inactive-or-failed\n[Service]\nExecStart=/bin/etcd\nEnvironmentFile=/state/.trial/kv.service/env\n" +
      "LimitNOFILE=65536\nExecStartPre=/bin/hook \\\n[Install]\nEnvironment=A=own\n[Service]\nRuntimeMaxSec=60\n",
  );
  for (
    const line of [
      "ExecStartPre=\nExecStartPre=+/bin/sh /state/.trial/kv.service/network",
      "ExecStartPost=",
      "PrivateNetwork=yes",
      "ProtectSystem=strict",
      "BindPaths=/data.quorate-trial:/data",
    ]
  ) {
    assert.ok(tried.includes(`\n${line}\n`), `${line} in ${tried}`);
  }
});

Deno.test("a node passes the test start even if its unit first asks etcd for its version", async () => {
  using listens = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const of = { runs: true, port: listens.addr.port };
  for (const says of [`quorate-reached ${Deno.pid}\n`, `quorate-reached 1\nquorate-reached ${Deno.pid}\n`]) {
    const { no, out } = await tries({ ...of, says });
    assert.deepEqual([no, out], [undefined, ""]);
  }
});

Deno.test("a test start keeps what the environment file says beside a flag", async () => {
  const { env } = await tries({ shown: FLAGGED }, (host) => {
    host.write("etc/env", "ETCD_NAME=n1\nOWN=value\n");
    return [];
  });
  assert.match(env, /^# kv\.service passes a flag for this: ETCD_NAME=n1\nOWN=value\n/);
});

Deno.test("S12: the test start shortens the election only if etcd accepts the node's own times", async () => {
  const isShortened = async (of: Node, ...settings: readonly string[]) =>
    (await tries(of, () => settings)).wrapper.includes("--election-timeout=10");
  const slow = { shown: { Environment: "ETCD_ELECTION_TIMEOUT=5000" } };
  assert.ok(await isShortened({}));
  assert.ok(await isShortened(slow, "ETCD_HEARTBEAT_INTERVAL=1000"));
  assert.ok(!await isShortened({}, "ETCD_HEARTBEAT_INTERVAL=1000"));
  assert.ok(!await isShortened(slow, "ETCD_ELECTION_TIMEOUT=5s"));
});
