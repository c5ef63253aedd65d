import { frozenManagers } from "./frozen.ts";
import { furtherTest } from "./scope.ts";

furtherTest(
  "two managers with a lock in etcd never overlap or repeat a step, although one is frozen at random",
  () =>
    frozenManagers({
      name: "frozen",
      rounds: 2,
      seed: 7,
      frozenMs: (random) => random.int(0, 1_400),
      say: (line) => console.log(line),
    }),
);
