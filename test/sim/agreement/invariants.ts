/** What must hold for the output of all commands in one state. */
export const invariants = {
  problem: "all commands name the same first problem",
  action: "all commands name the same next action",
  alert: "an alert names the problem and the action of its run",
  shown: "a member that is down has a problem and a next action",
  guess: "no first screen has a guess",
  plan: "apply begins with the change that plan shows",
  promise: "a promised action happens",
  exit: "no command crashes",
} as const;
