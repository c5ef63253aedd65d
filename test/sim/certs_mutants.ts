/** Bugs planted in `src/features/certs`. `deno run -A test/sim/certs_mutants.ts [SEEDS]` fails unless the simulator catches each. */
import type { Mutant } from "./mutants.ts";
import { Copy } from "./plant.ts";
import { reportFigures } from "../figures.ts";

const bug = (name: string, invariant: string, file: string, find: string, plant: string): Mutant => (
  { name, invariant, edits: [{ file: `src/features/certs/${file}`, find, plant }] }
);

export const certificateMutants: readonly Mutant[] = [
  bug(
    "the old CA is dropped while members still present its certificates",
    "members keep trusting each other",
    "due_files.ts",
    'rotation?.phase !== "drop" || !rotation.from',
    '(rotation?.phase ?? "trust") === "trust" || !rotation.from',
  ),
  bug(
    "certificates are reissued before the operator has allowed it",
    "no client is locked out",
    "work_refusals.ts",
    "if (changesCa && !isPastTrustPhase(situation))",
    "if (changesCa && rotationOf(situation) === undefined)",
  ),
  bug(
    "the clocks of the members are not checked",
    "members keep trusting each other",
    "installation.ts",
    "clockMs + CLOCK_TOLERANCE_MS < from || ",
    "",
  ),
  bug(
    "members with expired files are restarted only one at a time",
    "one apply ends an expiry",
    "../../classify/repairs/expired_restart.ts",
    "if (needsJointRestart && jointObjection === undefined)",
    "if (false)",
  ),
];

if (import.meta.main) {
  using copy = new Copy();
  for (const mutant of certificateMutants) {
    const { name, invariant = "" } = mutant;
    const args = [
      "run",
      "-A",
      "--no-check",
      "test/sim/certs_schedule.ts",
      "1",
      Deno.args[0] ?? "1000",
      invariant,
    ];
    const { out, err } = await copy.with(mutant, () => copy.deno(...args));
    const caught = out.split("\n").find((line) => line.startsWith("seed ") && line.includes(invariant));
    console.log(`${name}: ${caught ?? `NOT CAUGHT ${err}`}`);
    if (caught === undefined) Deno.exitCode = 1;
    else reportFigures({ "bugs caught": 1 });
  }
}
