/**
 * Tests `quorate recover` and `quorate restore` for ZooKeeper, after the hosts of a majority are gone. The
 * recovery starts from the remaining disk, keeps every write on that disk, and says what may be lost. A
 * former server that comes back with its data can neither join nor lead the new ensemble, even before it is
 * fenced.
 */
import assert from "node:assert/strict";
import { until, zkWord } from "../hosts/mod.ts";
import { mustHaveRefusal } from "./refusals.ts";
import { variants } from "./scope.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

/** Returns the ids and epochs of a server. A server without a majority must keep these unchanged. */
const heldBy = ({ lab }: Ensemble, host: string): Promise<string> =>
  lab.must(host, `cd ${DATA} && cat myid quorate-ensemble version-2/*Epoch && ls /etc/zookeeper/quorate`);

const loses = async (test: Deno.TestContext, membership: "dynamic" | "static"): Promise<void> => {
  await using site = await Ensemble.up(`zr-${membership}`, 4, membership);
  const { lab } = site;
  /** Writes a config with these members, with which Quorate notices dead hosts quickly. */
  const naming = (...members: string[]): string => {
    const path = site.config(members, {
      options: { settings: { extendedTypesEnabled: "true" } },
      policy: { deadAfter: "0s", stabilize: "0s" },
    });
    const text = Deno.readTextFileSync(path).replace("connectTimeout: 3s", "connectTimeout: 2s");
    Deno.writeTextFileSync(path, text);
    return path;
  };
  const config = naming("n1", "n2", "n3");
  const there = (host: string) =>
    site.shell([host], "sync /", "ls /").then((said) => /^\[(.*)\]$/m.exec(said)?.[1]);
  await site.apply(config);
  await site.shell(["n1"], 'create /kept "from the start"');
  // Choose a follower as the survivor, so that the other two servers keep writing without an election.
  const all = ["n1", "n2", "n3"];
  const leader = await site.leader(all);
  const [left = "", other = ""] = all.filter((h) => h !== leader);
  const gone = [leader, other];

  await test.step("recover starts from the last disk, and reports the writes that may be lost", async () => {
    // Create a znode with a TTL, which a server without `extendedTypesEnabled` would delete.
    await site.shell([left], "create -t 900000000 /late x");
    // Power the host off instead of cutting it off, because the packets that the leader's host still holds
    // would reach it later.
    await lab.kill(left);
    assert.match(await site.shell([leader], "create /missed x"), /Created \/missed/);
    await Promise.all(gone.map((host) => lab.kill(host)));
    await lab.boot(left);
    const args = ["-v", "--yes-lose-writes", ...gone.flatMap((host) => ["--gone", host])];
    await using running = site.start(config, "recover", "coordination", ...args);
    await running.says(new RegExp(`succeed:${left} … done`), 60_000);
    running.kill("SIGKILL");
    await running.exited;
    const said = running.stderr();
    assert.match(
      said,
      new RegExp(`begins with {2}the disk of ${left}, whose log ends at epoch \\d+, zxid 0x\\w+; no other`),
    );
    assert.match(said, /never received, all after epoch \d+, zxid 0x\w+: those that only n\d, n\d held/);
    await site.reaches(naming(left), left);
    assert.equal(await there(left), "kept, late, quorate, zookeeper");
  });

  await test.step(
    "a returning server keeps its data and stays outside the new ensemble until it is fenced",
    async () => {
      await lab.boot(other);
      await until(
        "it looks for a leader",
        async () => /not currently serving/.test(await zkWord(lab, other, "srvr")),
      );
      const before = await heldBy(site, other);
      // Restart the recovered server, so that it holds an election while the former server is running.
      await lab.must(left, "systemctl restart zookeeper");
      await until("it leads", async () => await site.mode(left) === "leader", 30_000);
      await site.mustBe(left);
      assert.equal(await heldBy(site, other), before);
      assert.equal(await site.mode(other), undefined);
      assert.match(
        (await site.apply(naming(left, other))).err,
        new RegExp(`retire ${other}[^]*add ${other}`),
      );
      await site.mustBe(left, other);
      assert.match(await lab.must(other, `ls -d ${DATA}.quorate-*`), /quorate-/, "its data is set aside");
    },
  );

  // Use the snapshot that was taken before the other host joined.
  const folder = `${site.state}/snapshots/coordination`;
  const kept = `${folder}/${[...Deno.readDirSync(folder)].map((e) => e.name).sort().at(-1)}`;

  /** Returns a copy of the snapshot whose description is edited with the sed script `edit`. */
  const told = async (name: string, edit: string): Promise<string> => {
    const path = `${lab.dir}/${name}.tgz`;
    const repack = `mkdir "$1.d" && tar -xzf "$0" -C "$1.d"
      sed -i -e "$2" "$1.d/quorate-snapshot" && tar -czf "$1" -C "$1.d" .`;
    await lab.mustExec(["sh", "-ec", repack, kept, path, edit]);
    return path;
  };

  await test.step("a snapshot that is cut off or foreign, and a living ensemble are refused", async () => {
    const cut = `${lab.dir}/cut.tgz`;
    await Deno.writeFile(cut, (await Deno.readFile(kept)).subarray(0, -100));
    const foreign = await told("foreign", "s/10\\.90\\.[0-9]*/192.0.2/g");
    for (
      const [args, says] of [
        [["--snapshot", cut], /cut\.tgz is refused: it was cut off/],
        [
          ["--snapshot", foreign],
          /foreign\.tgz is refused: .*192\.0\.2\.\S+.* none of these members is a node of coordination; add --foreign/,
        ],
      ] as const
    ) {
      const { err } = await site.exits(
        naming(left, other),
        3,
        "restore coordination --yes-lose-writes",
        ...args,
      );
      assert.match(err, says);
    }
    const line = `restore coordination --yes-lose-writes -o json --snapshot ${kept} --gone ${leader}`;
    mustHaveRefusal(await site.exits(naming(left, other), 3, line), "S19", { kind: "quorumHeld" });
  });

  await test.step("restore starts on a bare host, and replaces the data that is left on the others", async () => {
    await site.shell([left], "create /after x");
    await lab.each([left, other], "systemctl stop zookeeper");
    const args = ["coordination", "--yes-lose-writes", "--gone", leader];
    const newer = await told("newer", "s/^zookeeper=.*/zookeeper=3.99.0/");
    const not = await site.exits(naming("n4"), 3, "restore -o json", ...args, "--snapshot", newer);
    mustHaveRefusal(not, "S22", { kind: "unsupported", what: "snapshotNewer", node: "n4" });
    const { err } = await site.exits(naming("n4"), 0, "restore", ...args);
    assert.match(err, new RegExp(`begins with {2}the snapshot, zxid 0x\\w+, on n4`));
    assert.match(err, /every write since zxid 0x\w+; n\d, n\d may hold some of those writes/);
    await site.mustBe("n4");
    assert.equal(await there("n4"), "kept, late, quorate, zookeeper");
    for (const host of [left, other]) {
      const { stdout } = await lab.on(host, `systemctl is-active zookeeper; ls -A ${DATA} | wc -l`);
      assert.equal(stdout, "inactive\n0\n", `${host} is fenced, its data set aside`);
    }
  });
};

for (const [membership, test] of variants([], ["dynamic", "static"] as const)) {
  test(
    `a ${membership} ensemble is recovered after the loss of two hosts, and restored after a total loss`,
    (t) => loses(t, membership),
  );
}
