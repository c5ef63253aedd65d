/** The supervisor of containers, against stand-ins for systemctl and podman. `test/fleets/podman` has the real ones. */
import assert from "node:assert/strict";
import { preambleFor } from "../../../src/node/shell.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import { alsoInContainers } from "../../../src/supervisors/container/adoption.ts";
import { inContainer } from "../../../src/supervisors/container/mod.ts";
import { cluster, target } from "../../unit/core_samples.ts";
import { answered, Host, n1, sight } from "../../unit/node/host.ts";
import { rootTest } from "../../needs.ts";

const described = (unsupported: readonly string[] = []) =>
  inContainer(
    {
      facts: 0,
      unit: "kv.service",
      dataDir: "/srv/kv",
      process: "kv",
      check: () => "",
      read: () => sight({}),
      claims: () => false,
    },
    { tools: ["/bin/kvctl"], overrides: "", afterCheck: "", provided: [], unsupported },
  );

/** Runs a command on a host whose unit has this ExecStart. */
async function run(host: Host, start: string, command: string, more: Readonly<Record<string, string>> = {}) {
  host.unit({ ActiveState: "failed", ExecStart: `{ path=x ; argv[]=${start} ; ignore_errors=no }`, ...more });
  const { code, out, err } = await host.sh(
    `${preambleFor(command, { shell: "", ...described() })}${command}`,
  );
  return code === 0 ? out : `${code} ${err}`;
}

const PODMAN = "podman run --rm --name kv --network host -v /srv/kv:/data -v /srv/kv-tls/:/data/tls:ro";

Deno.test("the command of each runtime is read from the unit, its variables, or its script", async () => {
  await using host = new Host();
  const read =
    'container_read kv.service && echo "$container_global|$container_name|$container_image|$container_mounts"';
  const variables = {
    Environment: "TAG=1",
    EnvironmentFiles: `${host.write("env", 'TAG="2"\n')} (ignore_errors=no)`,
  };
  assert.equal(
    await run(host, `${PODMAN} kv:\${TAG} -v x`, read, variables),
    "|kv|kv:2| /srv/kv /data /srv/kv-tls /data/tls\n",
  );
  assert.equal(
    await run(
      host,
      "/usr/bin/ctr -n own run --net-host --mount type=bind,src=/a,dst=/b,options=rbind kv:1 id kv",
      read,
    ),
    " -n own|id|kv:1| /a /b\n",
  );
  const script = host.write(
    "start",
    '#!/bin/sh\n# docker run old\nDIR=/a\nexec docker run -it \\\n --name=kv --volume="$DIR:/b" kv:1 "$@"\n',
  );
  assert.equal(await run(host, script, read), "|kv|kv:1| /a /b\n");
  for (const other of ["/usr/bin/kv run", "docker start -a kv", "podman run kv:1"]) {
    assert.equal(await run(host, other, read), "1 ", other);
  }
});

Deno.test("paths are translated by the longest mount, and data on no mount is never taken for the host's", async () => {
  await using host = new Host();
  const translate = (to: string, lines: string) =>
    run(
      host,
      `${PODMAN} kv:1`,
      `container_read kv.service && printf '%s\\n' ${lines} | container_paths ${to}`,
    );
  assert.equal(
    await translate(
      "outside",
      "--data-dir=/data A=/data/tls/a /data/b B=/database dataDir=/srv/kv U=http://a/data",
    ),
    "--data-dir=/srv/kv\nA=/srv/kv-tls/a\n/srv/kv/b\nB=/database\ndataDir=/(container)/srv/kv\nU=http://a/data\n",
  );
  assert.equal(await translate("inside", "A=/srv/kv-tls/a B=/srv/kv"), "A=/data/tls/a\nB=/data\n");
});

Deno.test("settings are written without quotes and with the container's paths, and only if it sees them", async () => {
  await using host = new Host();
  const set = (pairs: string) => run(host, `${PODMAN} kv:1`, `quorate_set_keys ${host.path("env")} ${pairs}`);
  assert.equal(await set("KV_DIR=/srv/kv 'KV_URL=http://[::1]:1'"), "");
  assert.match(await set(`KV_FILE=${host.write("key", "")}`), /^1 kv\.service does not mount .*key/);
  assert.equal(host.read("env"), "KV_DIR=/data\nKV_URL=http://[::1]:1\n");
});

Deno.test("a variable that the unit passes by name reaches no command line", async () => {
  await using host = new Host();
  host.program("podman", `echo "$*" >>${host.path("argv")}; echo id`);
  Deno.chmodSync(host.write("root/bin/true", "#!/bin/sh\n"), 0o755);
  const drop = host.path("run/kv.service.d/join.conf");
  const unit = { EnvironmentFiles: `${host.write("env", "TOKEN=s3cret\n")} (ignore_errors=no)` };
  const start = "podman run --name kv --network host -v /srv/kv:/data -e TOKEN --env=PHRASE kv:1";
  const script = host.write("start", `#!/bin/sh\nexport PHRASE='s3cret "2"'\nexec ${start}\n`);
  const preflight =
    "quorate_data_dir() { :; }; container_tools() { container_cache=$PWD; }; unit=kv.service dir=/srv/kv; container_preflight /bin/true -v";
  assert.equal(await run(host, script, `${preflight} && container_amend kv.service ${drop} A=1`, unit), "");
  assert.match(host.read("argv"), /^run --rm .* -e TOKEN --env=PHRASE /m);
  assert.match(
    host.read("run/kv.service.d/join.conf"),
    /"-e" "TOKEN" "--env=PHRASE" "--env=A=1".*\nEnvironmentFile=/,
  );
  assert.doesNotMatch(host.read("argv") + host.read("run/kv.service.d/join.conf"), /s3cret/);
  assert.equal(host.read("run/kv.service.d.quorate-env"), 'PHRASE="s3cret \\"2\\""\n');
  assert.equal((Deno.statSync(host.path("run/kv.service.d.quorate-env")).mode ?? 0) & 0o777, 0o600);
  assert.match(
    await run(host, script, "container_read kv.service && container_all env", unit),
    /^TOKEN=s3cret\n/,
  );
});

rootTest("a container unit of an unverified kind is reported as an obstacle to changes", async () => {
  await using host = new Host();
  host.program("podman", "echo /volumes/kv/_data");
  const PODMAN = "podman run --rm --name kv --network host -v /srv/kv:/data -v /srv/kv-tls:/tls";
  const obstacle = (start: string, more = {}, dir = "/srv/kv") =>
    run(host, `${start} kv:1`, `container_obstacle kv.service ${dir}`, more);
  assert.equal(await obstacle(`${PODMAN} --restart=on-failure:5`), "");
  assert.match(await obstacle(`${PODMAN} --restart always`), /^the runtime starts its container/);
  assert.match(await obstacle(`${PODMAN} --network=bridge`), /network of its own/);
  for (
    const mount of [
      "-v /fast:/data/wal",
      "-v /data/wal",
      "--tmpfs /data:size=1g",
      "--mount type=tmpfs,dst=/data/wal",
    ]
  ) {
    assert.match(
      await obstacle(`${PODMAN} ${mount}`),
      /^part of its data is on a separate mount, \/data.*\n.*\nunseen\n$/,
      mount,
    );
  }
  assert.equal(await obstacle(`${PODMAN} --tmpfs /tmp -v /fast:/data/log`, {}, "/srv/kv /fast"), "");
  assert.equal(await obstacle(`${PODMAN} -v /srv/kv/ssl:/data/ssl:ro`), "");
  const { disk } = described().read({ container: answered("what\nnow\nunseen\n") }, n1);
  assert.deepEqual([described().read({}, n1).disk, disk], ["none", "unknown"]);
  assert.match(await obstacle(PODMAN, { User: "kv" }), /rootless/);
  assert.match(await obstacle(PODMAN, { UnitFileState: "generated" }), /Quadlet/);
  assert.match(
    await obstacle(`${PODMAN} -v kv:/v`, {}, "/volumes/kv/_data"),
    /is not a directory of the host/,
  );
});

// https://github.com/mantl/mantl/issues/737
Deno.test("data inside the container is reported before any obstacle whose fix is a restart", async () => {
  await using host = new Host();
  host.program("podman", "echo Error: no such container kv >&2; exit 125");
  const obstacle = (options: string, dir: string) =>
    run(host, `podman run --name kv ${options} kv:1`, `container_obstacle kv.service '${dir}'`);
  for (const dir of ["/data", "/(container)/data"]) {
    assert.match(
      await obstacle("-p 1:1 -v /srv/tls:/tls", dir),
      /^\/data is inside the container.* erases .*\ndo not restart .*--volume \/data:\/data .*\nvolatile\n$/,
    );
  }
  // The advised command to recreate the container must also use the host's network:
  // https://github.com/etcd-io/etcd/issues/2780
  assert.match(await obstacle("-p 1:1", "/data"), /--volume .* --network=host /);
  assert.doesNotMatch(await obstacle("--network host", "/data"), /--network/);
  assert.match(
    await obstacle("--network host -v unknown:/data", "/data/kv"),
    /is not a directory of the host/,
  );
  assert.match(
    await run(host, "podman run --name kv kv:1", "quorate_can_return n1 kv.service kv /data"),
    /could not start again: \/data is inside the container/,
  );
  assert.deepEqual(described().read({ container: answered("a\nb\nvolatile\n") }, n1).volatile, {
    what: "a",
    now: "b",
  });

  host.program("podman", `echo ${await host.start()}`);
  assert.match(
    await obstacle("--network host", "/srv/other"),
    /^\/srv\/other is not a directory of the host/,
  );
});

Deno.test("a stopped unit proves nothing while the runtime reports its container, or does not answer", async () => {
  await using host = new Host();
  const pid = await host.start();
  const stopped = () =>
    run(
      host,
      `${PODMAN} kv:1`,
      `quorate_processes() { echo 1 container -; }\nquorate_stopped kv.service ${host.process} /srv/kv`,
    );
  host.program("podman", `echo ${pid}`);
  assert.equal(await stopped(), `1 process ${pid} of kv.service is left\n`);
  host.program("podman", "echo the database is locked >&2; exit 125");
  assert.match(await stopped(), /^1 cannot tell/);
  host.program("podman", "echo Error: no such container kv >&2; exit 125");
  assert.equal(await stopped(), "");
});

Deno.test("before a start, a container is removed only if the runtime reports that it has exited", async () => {
  await using host = new Host();
  const pid = await host.start();
  for (
    const [answer, isRemoved] of [["echo 0", true], [`echo ${pid}`, false], ["exit 125", false]] as const
  ) {
    const calls = host.write("podman-calls", "");
    host.program("podman", `echo "$*" >>${calls}; ${answer}`);
    await run(host, `${PODMAN} kv:1`, "sv_reset kv.service");
    assert.equal(host.read("podman-calls").includes("rm --force kv\n"), isRemoved, answer);
  }
});

Deno.test("what is not supported in containers is refused", () => {
  const bootstrap: Change = { case: "bootstrap", nodes: [n1], token: "t" };
  const seen = cluster(target("n1"), "n1");
  assert.match(
    described().forbids?.(bootstrap, seen)?.evidence ?? "",
    /does not form a cluster in containers/,
  );
  assert.equal(described().forbids?.({ case: "add", node: n1 }, seen), undefined);
  assert.match(
    described(["archives"]).forbids?.({ case: "add", node: n1 }, seen)?.unblock ?? "",
    /options\.archives/,
  );
});

Deno.test("a container without a unit is refused with a unit for it", () => {
  const plain = {
    probe: "",
    unread: "",
    runs: () => true,
    read: () => ({ addresses: [], options: [{}], remarks: [] }),
  };
  const asks = {
    processes: answered("7 container -\n"),
    "wanted-unit.7": answered(
      "runtime /usr/bin/docker\nname /kv\nimage kv:1\nuser \nnetwork host\nentrypoint kv\nargument 100%\nvolume /a:/b:ro\n",
    ),
  };
  const { options, remarks: [remark] } = alsoInContainers(plain, { called: "kv", probe: "" })
    .read([{ name: "n1", asks, member: undefined }], {});
  assert.deepEqual([options, remark?.kind], [[], "stop"]);
  assert.ok(
    remark?.now.split("\n").includes(
      'ExecStart=/usr/bin/docker run --rm --name=kv --env-file=/etc/kv.env --network=host --volume=/a:/b:ro --entrypoint=kv kv:1 "100%%"',
    ),
  );
});

Deno.test("a check that stops waiting for the image's tools reports that as a fact", async () => {
  await using host = new Host();
  host.program("podman", "echo id");
  const command = `tell() { printf %s "$2" >"$1.out"; }; container_unpack() { :; }; cd ${host.root}
container_obstacle() { :; }; plain_sv_check() { : >unit.out; }; ask() { :; }; unit=kv.service dir=/srv/kv
sv_check kv.service; container_tools kv.service 0`;
  assert.match(await run(host, `${PODMAN} kv:1`, command), /^1 /);
  assert.equal(host.read("unpacking.out"), "yes");
  assert.equal(described().read({ unpacking: answered("yes") }, n1).toolsPending, true);
  assert.equal(described().read({}, n1).toolsPending, undefined);
});
