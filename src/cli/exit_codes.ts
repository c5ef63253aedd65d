/** Exit codes that are not an outcome of a run: sysexits.h. */
export const EXIT = {
  ok: 0,
  failed: 1,
  refused: 3,
  usage: 64,
  crash: 70,
  config: 78,
  interrupted: 130,
} as const;
