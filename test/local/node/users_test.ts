/** Tests which user runs a program, and what that user inherits from root. The setup needs root. */
import assert from "node:assert/strict";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { Host, type Ran } from "../../unit/node/host.ts";
import { rootTest } from "../../needs.ts";

const USER = 4711;
const OTHER = 4712;
const NOBODY = 65533;

/** `theirs` belongs to USER, `etc/secret` only to root, and `opt/tool` prints its user. */
function test(name: string, fn: (host: Host, run: (text: string) => Promise<Ran>) => Promise<void>): void {
  rootTest(name, async () => {
    await using host = new Host();
    const run = (text: string): Promise<Ran> =>
      host.sh(`${shellFor(text, `${etcdShell}\n${zookeeperShell}`)}umask 022; unit=kv.service\n${text}\n`);
    await run(
      `chmod 755 . && mkdir opt theirs && chown ${USER} theirs && printf '#!/bin/sh\\nid -u\\n' >opt/tool &&
      chmod 755 opt/tool && echo secret >etc/secret && chmod 600 etc/secret`,
    );
    await fn(host, run);
  });
}

const link = (to: string, name: string): string => `ln -s "$PWD/${to}" ${name} && chown -h ${USER} ${name}`;

for (
  const [situation, change, expected] of [
    ["only root can replace it", ":", 0],
    ["another user owns it", `chown ${USER} opt/tool`, USER],
    ["another user owns its folder", `chown ${USER} opt`, USER],
    [
      "it is a link into a folder of another user",
      "mv opt/tool theirs/ && ln -s ../theirs/tool opt/tool",
      USER,
    ],
    [
      "it is reached through a folder of another user",
      "mv opt real && ln -s ../real theirs/l && ln -s theirs/l opt",
      USER,
    ],
    ["a group can write to it", "chmod g+w opt/tool", NOBODY],
    ["everybody can write to its folder", "chmod 777 opt", NOBODY],
    ["two users can replace it", `chown ${USER} opt && chown ${OTHER} opt/tool`, NOBODY],
    ["its folder is sticky", "chmod 1777 opt", 0],
    ["its owner cannot reach it", `chown ${USER} opt/tool && chmod 700 opt`, 0],
  ] as const
) {
  test(`a tool of root's unit runs as ${expected} if ${situation}`, async (_, run) => {
    const { out, err } = await run(`${change}; sv_exec 5 "$PWD/opt/tool"`);
    assert.equal(out, `${expected}\n`, err);
  });
}

test(
  "a tool that another user can replace runs with the user and the groups of the unit, also without setpriv",
  async (host, run) => {
    host.unit({ User: `${OTHER}`, Group: "4800", SupplementaryGroups: "4801" });
    const who =
      `printf '#!/bin/sh\\necho $(id -u) $(id -g) $(id -G | grep -o 4801)\\n' >opt/tool; chown ${USER} opt/tool`;
    const without =
      'command() { [ "$2" != setpriv ] && { [ "$1" != -v ] && /usr/bin/env "$@" || type "$2"; }; }';
    for (const before of [":", without]) {
      const { out, err } = await run(
        `${who}; ${before}; quorate_user_for "$PWD/opt/tool"; echo \${quorate_become%% *}; $quorate_become opt/tool`,
      );
      assert.equal(out, `${before === without ? "chroot" : "setpriv"}\n${OTHER} 4800 4801\n`, err);
    }
  },
);

test("Java runs as the user that can add a class to its class path", async (_, run) => {
  const chosen = async (change: string, flags = "") =>
    (await run(`${change}; zk_java_user "$PWD/opt/tool" "$PWD/conf:$PWD/lib/*" ${flags}; echo $quorate_uid`))
      .out;
  assert.equal(await chosen("mkdir -p conf/org lib && touch lib/a.jar"), "0\n");
  assert.equal(await chosen(":", '-Xmx1g "-javaagent:$PWD/theirs/a.jar=7"'), `${USER}\n`);
  assert.equal(await chosen(`chown ${USER} conf/org`), `${USER}\n`);
  assert.equal(await chosen(`chown 0 conf/org && chown ${OTHER} lib/a.jar`), `${OTHER}\n`);
});

test("variables are loaded by root only from a file that nobody else can replace", async (host, run) => {
  const text = 'export KV_USER="$(id -u) x"\nPATH=/theirs:$PATH\n';
  const loaded = async (name: string) => {
    host.write(name, text);
    return (await run(`quorate_load_variables "$PWD/${name}" KV_ && sh -c 'echo "$KV_USER \${PATH%%/bin*}"'`))
      .out;
  };
  assert.match(await loaded("etc/env"), /^0 x \/theirs/);
  assert.equal(await loaded("theirs/env"), `${USER} x ${host.root}\n`);
  host.write("theirs/env", "KV_KEY=org.openssl.engine:/theirs/a.so:key\n");
  assert.match(
    (await run('quorate_load_variables "$PWD/theirs/env" KV_')).err,
    /KV_KEY in .* must be an absolute path/,
  );
});

test(
  "a key that only root can read is lent to a tool, unless another user has chosen its path",
  async (host, run) => {
    host.write("theirs/etcdctl", '#!/bin/sh\nid -u; cat "$ETCDCTL_KEY" "$ETCDCTL_KEY"\n');
    const ask = (command: string) => run(`chmod 755 theirs/etcdctl; PATH=$PWD/theirs:$PATH; ${command}`);
    assert.equal((await ask('etcdctl --key="$PWD/etc/secret" get a')).out, `${USER}\nsecret\nsecret\n`);
    const named = (path: string) => {
      host.write("theirs/env", `ETCDCTL_KEY=${host.path(path)}\n`);
      return ask('quorate_load_variables "$PWD/theirs/env" ETCDCTL_ && etcdctl get a');
    };
    const refused = await named("etc/secret");
    assert.deepEqual([refused.code, refused.out], [1, ""]);
    assert.match(refused.err, /does not lend it because that path comes from/);
    await run(`cp -p etc/secret theirs/key && ${link("etc/secret", "theirs/link")}`);
    assert.equal((await named("theirs/key")).out, `${USER}\nsecret\nsecret\n`, "it is in that user's folder");
    assert.equal((await named("theirs/link")).out, "");
    assert.equal((await ask('etcdctl --key="$PWD/theirs/link" get a')).out, "");
  },
);

test("a snapshot that a tool replaces with a link is not taken", async (host, run) => {
  const saved = (script: string) => {
    host.write("theirs/etcdctl", `#!/bin/sh\n${script}\n`);
    return run('chmod 755 theirs/etcdctl; PATH=$PWD/theirs:$PATH; etcdctl snapshot save "$PWD/state/file"');
  };
  assert.match((await saved(`ln -s ${host.path("etc/secret")} "$3"`)).err, /snapshot is a link/);
  assert.deepEqual(host.list("state"), []);
  assert.equal((await saved('id -u >"$3"')).err, "");
  assert.deepEqual([host.read("state/file"), Deno.statSync(host.path("state/file")).uid], [`${USER}\n`, 0]);
});

test("root reads through a link of another user only what that user may read", async (host, run) => {
  host.write("etc/public", "public\n");
  await run(`${link("etc/secret", "theirs/secret")} && ${link("etc/public", "theirs/public")}`);
  assert.equal((await run("quorate_read theirs/public")).out, "public\n");
  for (
    const reads of [
      "quorate_read theirs/secret",
      "quorate_copy theirs/secret state/copy",
      "quorate_edit theirs/secret cat",
    ]
  ) {
    const { code, out, err } = await run(reads);
    assert.deepEqual([code, out], [1, ""], reads);
    assert.match(err, /does not read \S+secret through the link/);
  }
  assert.deepEqual(host.list("state"), []);
});

test("a path that is replaced after its check is not used", async (host, run) => {
  await run(`mkdir theirs/data && echo own >theirs/data/secret && ${link("etc", "theirs/link")}`);
  const swaps =
    'quorate_real_path() { echo "$PWD/$1"; mv theirs/data theirs/old; mv theirs/link theirs/data; }';
  const back = "mv theirs/data theirs/link; mv theirs/old theirs/data";
  for (
    const uses of [
      "quorate_open theirs/data/secret",
      "quorate_enter theirs/data",
      `quorate_make_dir theirs/data 777 ${USER}`,
    ]
  ) {
    assert.match((await run(`${swaps}\n(${uses}); ${back}`)).err, /has just been replaced/, uses);
  }
  assert.equal(Deno.statSync(host.path("etc")).uid, 0);
});

test("a file that an installation replaces with a link is not put back through it", async (host, run) => {
  host.write("state/kept", "theirs\n");
  host.write("state/file", `${host.path("theirs/env")}\n`);
  const ends = () => run("work=$PWD/state job=job owners=''; quorate_install_ends >over && sh over");
  await run(link("etc/secret", "theirs/env"));
  assert.match((await ends()).err, /does not write to \S+secret through the link/);
  assert.equal(host.read("etc/secret"), "secret\n");
});

test("names and files that the service's user chooses are not run as commands", async (host, run) => {
  host.write("data/member/wal/0-0+a[$(touch ran)].wal", "");
  const survey = await host.sh(
    `bash --posix <<'END'\n${shellFor("etcd_log_end", etcdShell)}etcd_log_end data\nEND`,
  );
  assert.match(survey.err, /is not named as etcd's segments are/);
  host.write("etc/zoo.cfg", "a=1\n");
  host.write("data/quorate-begin", "1\nserver.1=a:1:2\n*//;s/.*/touch ran/e;#=1\n");
  assert.match((await run('zk_begin kv.service "$PWD/data" "$PWD/etc/zoo.cfg"')).err, /is damaged/);
  const moved = await run(
    `mkdir "theirs/a$(printf '\\r')b" && ln -s theirs/a?b moved && quorate_check_links moved`,
  );
  assert.match(moved.err, /control character/);
  assert.equal((await run(`quorate_unit_word "a$(printf '\\r')b"`)).out, '"a?b"\n');
  assert.ok(!host.list(".").includes("ran"));
});

test("with SELinux, an empty data directory and recovered data get the label of the former data", async (host) => {
  host.program("chcon", `echo "$2 $(readlink -f "$4")" >>${host.path("labelled")}\n`);
  host.write("data/member/old", "");
  host.write("data.quorate-next/member/new", "");
  const ids =
    'ids() { [ ! -e "$1/member/old" ] || echo c1 a1; [ ! -e "$1/member/new" ] || echo c2 a2; [ -e "$1/member" ]; }';
  const command = `quorate_succeed kv kv.service ${host.process} ${host.path("data")} ids a1 n1`;
  const { err } = await host.sh(
    `${shellFor(command, "").replaceAll("/sys/fs/selinux/enforce", "/")}${ids}\n${command}`,
  );
  assert.equal(err, "");
  const data = host.path("data");
  assert.equal(
    host.read("labelled"),
    `--reference=${data} ${data}.quorate-new\n--reference=${data} ${data}.quorate-next\n`,
  );
});

test("a systemd before 240 is used if it can run an isolated unit", async (host, run) => {
  host.onSystemctl({ "--version": "echo 'systemd 239 (239-82.el8)'; exit" });
  host.program("systemd-run", "exit 0\n");
  assert.equal((await run("quorate_can_bind")).code, 0);
  host.program("systemd-run", "exit 1\n");
  assert.equal((await run("quorate_can_bind")).code, 1);
});
