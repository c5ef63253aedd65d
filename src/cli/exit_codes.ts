/** The exit codes that are not the outcome of a run. They follow sysexits.h. */
export const EXIT = {
  ok: 0,
  failed: 1,
  refused: 3,
  usage: 64,
  crash: 70,
  config: 78,
  interrupted: 130,
} as const;
