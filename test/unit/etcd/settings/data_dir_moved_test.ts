/** A member whose data directory was changed in the environment file while it runs. */
import assert from "node:assert/strict";
import { wouldMove } from "../../../../plugins/etcd/settings/data_dir_moved.ts";
import { MOVES } from "../../../../plugins/etcd/settings/sources.ts";
import { n1 } from "../../node/host.ts";
import { options } from "../options.ts";
import { member, seeing } from "../sample_member.ts";
import { readTold } from "../../../../plugins/etcd/check/read_settings.ts";

const said = (out: string) => ({ code: 0, out, err: "" });
const read = (file: string, told: string, files: readonly string[] = [options.envFile]) =>
  readTold({
    env: said(file),
    told: said(told),
    unit: said(files.map((f) => `EnvironmentFiles=${f} (ignore_errors=yes)\n`).join("")),
  }, options) ?? {};
const running = "process\nETCD_DATA_DIR=/data\n";

Deno.test("the check detects that the environment file moves the data or the log at the next start", () => {
  const moves = (...of: Parameters<typeof read>) => read(...of)[MOVES];
  assert.equal(moves("ETCD_DATA_DIR=/srv\n", running), "ETCD_DATA_DIR=/srv");
  assert.equal(moves("ETCD_DATA_DIR=/data\nETCD_WAL_DIR=/wal\n", running), "ETCD_WAL_DIR=/wal");
  assert.equal(moves('ETCD_DATA_DIR="/data/"\n', running), undefined);
  assert.equal(moves("ETCD_NAME=n1\n", running), undefined);
  assert.equal(moves("ETCD_DATA_DIR=/srv\n", "process\n"), undefined, "systemd has not made it etcd yet");
  assert.equal(moves("ETCD_DATA_DIR=/srv\n", "ETCD_DATA_DIR=/data\n"), undefined, "it does not run");
  assert.equal(moves("ETCD_DATA_DIR=/srv\n", "process\n--data-dir=/data\nETCD_DATA_DIR=/data\n"), undefined);
  assert.equal(moves("ETCD_DATA_DIR=/srv\n", `${running}ETCD_CONFIG_FILE=/e.yaml\n`), undefined);
  assert.equal(moves("ETCD_DATA_DIR=/srv\n", running, [options.envFile, "/etc/later"]), undefined);
  assert.equal(moves("ETCD_DATA_DIR=/srv\n", running, ["/etc/other"]), undefined);
});

Deno.test("a member is not restarted without its data", () => {
  const seen = seeing({ settings: read("ETCD_DATA_DIR=/srv\n", running) });
  const restart = { case: "repairConfig", node: n1, member, settings: {}, latchOnly: false } as const;
  assert.match(
    wouldMove(options, restart, seen)?.evidence ?? "",
    /would not find its data: .* ETCD_DATA_DIR=\/srv/,
  );
  assert.equal(wouldMove(options, { ...restart, latchOnly: true }, seen), undefined);
});
