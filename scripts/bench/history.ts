/**
 * The history, without a host: reading and rendering a busy year of one service, and what recording adds to a steady run. The year
 * has a backup every hour, an incident every day, and a rolling restart every week.
 *
 * @module
 */
import { cpuUsage } from "node:process";
import { readHistory } from "../../src/features/history/read.ts";
import { historyText } from "../../src/features/history/report.ts";
import { historyHtml, timelineHtml } from "../../src/features/status/html/timeline.ts";
import { ink } from "../../src/report/lines.ts";
import { cluster, CRASHED, Night, OUTAGE } from "../../test/files/features/history/kit.ts";
import { tempFolder } from "../../test/unit/temp_folder.ts";
import type { Row } from "./rows.ts";

const DAYS = 365;
const STEADY_RUNS = 200;

function playYear(night: Night): void {
  const healthy = cluster();
  for (let day = 0; day < DAYS; day++) {
    for (let hour = 0; hour < 24; hour++) night.change(night.check(3_597, healthy), "task", "backup on n2");
    const isOutage = day % 30 === 0;
    const down = cluster({ n2: CRASHED, ...isOutage && { n3: CRASHED } });
    night.change(night.check(30, down, isOutage ? OUTAGE : undefined), "restart", "n2", healthy);
    for (const node of day % 7 === 0 ? ["n3", "n2", "n1"] : []) {
      night.change(night.run(1), "repairConfig", node, cluster({ [node]: CRASHED }), healthy);
    }
    night.check(1, healthy);
  }
}

export async function history(rounds = 5): Promise<readonly Row[]> {
  using dir = tempFolder();
  const night = new Night(dir.path);
  const healthy = cluster();
  playYear(night);
  const faults = (await night.history()).incidents.filter(({ planned }) => !planned).length;
  if (faults !== DAYS) throw new Error(`the year has ${faults} incidents, not ${DAYS}`);

  const measure = async (what: string, work: () => unknown, most?: number, times = 1): Promise<Row[]> => {
    const wall: number[] = [];
    const cpu: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const began = performance.now();
      const before = cpuUsage();
      for (let n = 0; n < times; n++) await work();
      const { user, system } = cpuUsage(before);
      wall.push((performance.now() - began) / times);
      cpu.push((user + system) / 1000 / times);
    }
    return [
      { what: `${what}: wall`, unit: "ms", ours: wall, ...most && { budget: { most } } },
      { what: `${what}: CPU`, unit: "ms", ours: cpu },
    ];
  };
  const text = async (): Promise<string> => {
    const year = await readHistory(dir.path, "kv", { nowMs: night.nowMs, withoutBackups: true });
    return ink(historyText([year], Infinity, 100), true);
  };
  const page = async (): Promise<string> => {
    const year = await night.history();
    return historyHtml(year) + timelineHtml(year);
  };
  const steady = (): void => {
    const run = night.run(60);
    run.started();
    run.checked(healthy, undefined);
  };
  return [
    ...await measure("read a year and render it as text", text, 1_000),
    ...await measure("read a year and render it for the page", page, 1_000),
    ...await measure("record a steady run", steady, undefined, STEADY_RUNS),
  ];
}
