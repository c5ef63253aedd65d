/**
 * The rates that members are compared by.
 *
 * @module
 */
import type { Resource } from "../../../model/problems/diagnosis.ts";

export interface Rate {
  readonly resource: Resource;
  readonly label: string;
  /** `share`: the values are fractions between 0 and 1. */
  readonly unit: "share" | "ms";
  /** A value below this is harmless, however it compares with the peers. */
  readonly floor: number;
  /**
   * A higher load, or another program on the host, also raises this rate. So it may explain a problem, but is not
   * reported as one.
   */
  readonly isIndirect?: true;
  /** The value to compare with if no peer has the counter. */
  readonly normal?: number;
  /** Describes a value in words. The default is the label followed by the value. */
  describe?(value: string): string;
}

const pressure = (resource: Resource, label: string): Rate => ({
  resource,
  label,
  unit: "share",
  floor: 0.3,
  isIndirect: true,
});

/**
 * The rates, with causes listed before their effects. For example, a lack of memory makes a member wait for the disk,
 * and a lack of CPU prolongs a JVM's pauses.
 */
const RATES = {
  stopped: {
    resource: "process",
    label: "stopped by a signal",
    unit: "share",
    floor: 0.1,
    describe: (value) => `a signal stopped it for ${value} of the time`,
  },
  throttled: {
    resource: "CPU",
    label: "throttled CPU periods",
    unit: "share",
    floor: 0.25,
    // A peer without any quota may not enable the CPU controller, and so has no counter. Compare with 0 then.
    normal: 0,
    describe: (value) => `a cgroup quota throttled it in ${value} of the periods`,
  },
  steal: {
    resource: "CPU",
    label: "CPU steal",
    unit: "share",
    floor: 0.2,
    describe: (value) => `the hypervisor took ${value} of the CPU time as steal`,
  },
  memoryPressure: { resource: "memory", label: "memory pressure", unit: "share", floor: 0.15 },
  cpuWaitMs: {
    resource: "CPU",
    label: "mean wait for a CPU",
    unit: "ms",
    floor: 10,
    describe: (value) => `its threads waited ${value} on average before they could run`,
  },
  stalled: {
    resource: "disk",
    label: "time in stalled I/O",
    unit: "share",
    floor: 0.15,
    describe: (value) => `its I/O was stalled for ${value} of the time`,
  },
  writeMs: {
    resource: "disk",
    label: "write latency of the log's device",
    unit: "ms",
    floor: 20,
    describe: (value) => `a write to the log's device took ${value} on average`,
  },
  jvmPaused: {
    resource: "JVM",
    label: "time in JVM pauses",
    unit: "share",
    floor: 0.15,
    describe: (value) => `it was paused for ${value} of the time, such as for garbage collection`,
  },
  ioPressure: pressure("disk", "I/O pressure"),
  cpuPressure: pressure("CPU", "CPU pressure"),
  hostMemoryPressure: pressure("memory", "memory pressure of the host"),
  hostIoPressure: pressure("disk", "I/O pressure of the host"),
  hostCpuPressure: pressure("CPU", "CPU pressure of the host"),
} as const satisfies Readonly<Record<string, Rate>>;

export type RateName = keyof typeof RATES;

export const RATE_LIST = Object.entries(RATES) as readonly (readonly [RateName, Rate])[];

/** A value stands out if it is this many times that of the peers. */
export const FACTOR = 4;
