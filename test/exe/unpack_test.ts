/** Tests where the self-extracting file unpacks itself, when it refuses to, and its error messages. */
import assert from "node:assert/strict";
import { apart, buildLight, builds, listed, mustRefuse, type Ran, run, scratch, type Start } from "./kit.ts";
import { mountTest, rootTest } from "../needs.ts";

const folder = scratch();
const exe = await buildLight(folder);
const STARTED = /^started: run \S.* \S+\/main\.js --version\n$/;

let count = 0;
const fresh = (): string => `${folder}/cache-${++count}`;
const start = (cache: string, more: Start = {}, file = exe): Promise<Ran> =>
  run(file, { args: ["--version"], env: { QUORATE_CACHE: cache, ...more.env } });

function mustWork({ code, out, err }: Ran): void {
  assert.deepEqual([code, err], [0, ""]);
  assert.match(out, STARTED);
}

Deno.test("concurrent first starts of the executable work without flock", async () => {
  const cache = fresh();
  const bin = `${folder}/no-flock`;
  Deno.mkdirSync(bin);
  const needed = "chmod find gzip head mkdir mktemp mv rm sha256sum stat sync tail tar uname wc";
  for (const name of needed.split(" ")) {
    const { out } = await run("sh", { args: ["-c", `command -v ${name}`] });
    Deno.symlinkSync(out.trim(), `${bin}/${name}`);
  }
  const ran = await Promise.all(Array.from({ length: 3 }, () => start(cache, { env: { PATH: bin } })));
  for (const one of ran) mustWork(one);
  assert.equal(builds(cache)?.length, 1);

  Deno.removeSync(`${bin}/tar`);
  mustRefuse(await start(fresh(), { env: { PATH: bin } }), /^quorate: install tar here: /);
});

Deno.test("an executable for another architecture or libc reports the mismatch", async () => {
  const other = await buildLight(Deno.makeTempDirSync({ dir: folder }), { uname: "s390x" });
  mustRefuse(await start(fresh(), {}, other), /^quorate: this file is for s390x, and this machine is /);
  const musl = await buildLight(Deno.makeTempDirSync({ dir: folder }), { loader: "/lib/ld-none.so.1" });
  mustRefuse(await start(fresh(), {}, musl), /there is no \/lib\/ld-none\.so\.1 here: .*glibc/, /musl/);
});

rootTest(
  "the executable refuses a cache folder of another user, even if a build is unpacked there",
  async (test) => {
    const refused = async (name: string, prepare: (cache: string) => void | Promise<void>, said: RegExp) =>
      await test.step(name, async () => {
        for (const before of ["nothing", "this build"]) {
          const cache = fresh();
          if (before === "nothing") Deno.mkdirSync(cache);
          else mustWork(await start(cache));
          await prepare(cache);
          mustRefuse(
            await start(cache),
            said,
            /\nquorate: make one that is yours alone, .* QUORATE_CACHE\n$/,
          );
        }
      });
    await refused(
      "of another user",
      (c) => Deno.chownSync(c, 61234, 61234),
      /belongs to another user, or is a link/,
    );
    await refused("a link", (cache) => {
      Deno.renameSync(cache, `${cache}-real`);
      Deno.symlinkSync(`${cache}-real`, cache);
    }, /belongs to another user, or is a link/);
    await test.step("a folder that others can write is refused", async () => {
      const cache = fresh();
      Deno.mkdirSync(cache);
      Deno.chmodSync(cache, 0o777);
      mustRefuse(await start(cache), /others may write there: chmod go-w '.*'\n/);
    });
    await test.step("a build that belongs to another user is unpacked again", async () => {
      const cache = fresh();
      mustWork(await start(cache));
      const [name = ""] = builds(cache) ?? [];
      Deno.chownSync(`${cache}/${name}`, 61234, 61234);
      // The existing copy is moved away, and the executable unpacks itself again.
      mustWork(await start(cache));
      assert.equal(Deno.statSync(`${cache}/${name}`).uid, Deno.uid());
    });
  },
);

const AS = `
  mkdir /var/tmp/home; chown 61234 /var/tmp/home
  run() { as 61234 env -u QUORATE_CACHE HOME=/var/tmp/home "$EXE" --version; }`;

mountTest("the executable skips an unusable cache folder, and reports it once", async (test) => {
  const next = "/var/tmp/quorate-61234";
  const passed = async (name: string, script: string, said: RegExp, where = next) =>
    await test.step(name, async () => {
      const { code, out, err } = await apart(`${AS}\n${script}\nrun; run; ls -d ${where}/0.0.0-test-*`, {
        EXE: exe,
      });
      assert.equal(code, 0, err);
      assert.match(out, new RegExp(`${STARTED.source.slice(1, -1)}started: .*\n${where}/`));
      assert.match(err, said);
      assert.equal(err.split("\n").filter((line) => line.startsWith("quorate: ")).length, 1, err);
    });
  const because = (reason: string) =>
    new RegExp(
      `^quorate: unpacked into ${next}, because of\n  /var/tmp/home/.cache/quorate: .*${reason}`,
      "i",
    );
  await passed(
    "a read-only home",
    "mount -t tmpfs -o ro,uid=61234 none /var/tmp/home",
    because("read-only file system"),
  );
  await passed(
    "a cache mounted noexec",
    "mkdir /var/tmp/home/.cache; mount -t tmpfs -o noexec,uid=61234 none /var/tmp/home/.cache",
    because("mounted noexec"),
  );
  await passed(
    "a cache that is full",
    "mkdir /var/tmp/home/.cache; mount -t tmpfs -o size=200k,uid=61234 none /var/tmp/home/.cache",
    because("no room for 110 MB"),
  );
  await passed(
    "a folder that somebody planted",
    `rm -r /var/tmp/home; mkdir -m 755 ${next}; trap 'rm -rf /tmp/quorate-61234' EXIT`,
    new RegExp(`${next}: it belongs to another user, or is a link`),
    "/tmp/quorate-61234",
  );
});

mountTest("root unpacks into /var/cache/quorate, and never into another user's home", async () => {
  const script = `${AS}
    HOME=/var/tmp/home "$EXE" --version; ls -d /var/cache/quorate/0.0.0-test-*; ls -A /var/tmp/home
    umount /var/cache; mount -t tmpfs -o ro none /var/cache
    HOME=/var/tmp/home "$EXE" --version; ls -d /var/tmp/quorate-0/0.0.0-test-*; ls -A /var/tmp/home`;
  const { code, out, err } = await apart(script, { EXE: exe });
  assert.equal(code, 0, err);
  const one = `${STARTED.source.slice(1, -1)}`;
  assert.match(out, new RegExp(`^${one}/var/cache/quorate/\\S+\n${one}/var/tmp/quorate-0/\\S+\n$`));
});

mountTest("if no folder is usable, the error names each and a fix", async () => {
  const script = `mount -t tmpfs -o ro none /var/tmp
    unset QUORATE_CACHE; mount -t tmpfs -o ro none /var/cache; mount --bind /var/tmp /tmp 2>/dev/null
    "$EXE" --version`;
  // The test hides /tmp, so the executable must be stored somewhere else.
  const elsewhere = Deno.makeTempDirSync({ dir: "/run", prefix: "quorate-exe-" });
  try {
    Deno.copyFileSync(exe, `${elsewhere}/quorate`);
    mustRefuse(
      await apart(script, { EXE: `${elsewhere}/quorate` }),
      /^quorate: there is no folder that it can be unpacked into:\n/,
      /\n {2}\/var\/cache\/quorate: .*Read-only file system\n/,
      /\n {2}\/var\/tmp\/quorate-0: .*Read-only file system\n/,
      /\n {2}\/tmp\/quorate-0: .*Read-only file system\n/,
      /\nquorate: make one that is yours alone, with 110 MB of room and not mounted noexec, and name it in QUORATE_CACHE\n$/,
    );
  } finally {
    Deno.removeSync(elsewhere, { recursive: true });
  }
});

Deno.test("a cached build that has lost a file is unpacked again", async () => {
  const cache = fresh();
  mustWork(await start(cache));
  const [name = ""] = builds(cache) ?? [];
  const piece = listed(`${cache}/${name}`)?.find((one) => one.startsWith("simulate-")) ?? "none";
  Deno.removeSync(`${cache}/${name}/${piece}`);
  mustWork(await start(cache));
  assert.ok(Deno.statSync(`${cache}/${name}/${piece}`).isFile);
});

Deno.test("unpacking deletes only the builds that have not been started for a week", async () => {
  const cache = fresh();
  const days = (count: number): Date => new Date(Date.now() - count * 86_400_000);
  for (const [name, age] of [["0.0.1-old", 8], ["0.0.2-young", 6], ["part.killed", 1]] as const) {
    Deno.mkdirSync(`${cache}/${name}`, { recursive: true });
    Deno.writeTextFileSync(`${cache}/${name}/quorate-last-start`, "");
    Deno.utimeSync(`${cache}/${name}/quorate-last-start`, days(age), days(age));
    Deno.utimeSync(`${cache}/${name}`, days(age), days(age));
  }
  Deno.mkdirSync(`${cache}/others`);
  Deno.utimeSync(`${cache}/others`, days(99), days(99));
  Deno.chmodSync(cache, 0o700);
  mustWork(await start(cache));
  const left = builds(cache) ?? [];
  assert.deepEqual(left.slice(1), ["0.0.2-young", "others"]);
  assert.match(left[0] ?? "", /^0\.0\.0-test-/);
  // Each start refreshes a timestamp, which keeps the build from being deleted.
  const used = `${cache}/${left[0]}/quorate-last-start`;
  Deno.utimeSync(used, days(30), days(30));
  mustWork(await start(cache));
  assert.ok((Deno.statSync(used).mtime ?? days(30)) > days(1));
});
