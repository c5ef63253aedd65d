import { frozenManagers } from "./frozen.ts";
import { furtherTest } from "./scope.ts";

furtherTest(
  "a manager takes the lease of a frozen one, and the two never overlap or repeat a step",
  () =>
    frozenManagers({
      name: "frozen",
      rounds: 2,
      seed: 7,
      say: (line) => console.log(line),
    }),
);
