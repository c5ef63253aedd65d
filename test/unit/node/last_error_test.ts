/** Which line of a log is quoted if the plugin knows none, and how an exit is described. */
import assert from "node:assert/strict";
import { fatalLineOf, withExit } from "../../../src/node/last_error.ts";
import { systemd } from "../../../src/supervisors/systemd/mod.ts";

const quoted = (...lines: readonly string[]) => fatalLineOf({}, lines.join("\n"))?.line;

Deno.test("the last message is quoted, not the details that follow it", () => {
  assert.equal(quoted("ready to serve", "SIGQUIT: quit", "PC=0x499ee1 m=0 sigcode=0", ""), "SIGQUIT: quit");
  assert.equal(quoted("Aborted", " 1: (main()+0x1) [0x5] in the binary", "\t... 9 more"), "Aborted");
  assert.equal(
    quoted("# There is insufficient memory", "# /tmp/hs_err_pid7.log", "#"),
    "# There is insufficient memory",
  );
  assert.equal(quoted("starting", '{"msg":"stopped"}'), '{"msg":"stopped"}');
  assert.equal(quoted("errno=5"), "errno=5");
});

Deno.test("the exit status is appended to a logged error, and replaces a routine log entry", () => {
  assert.equal(withExit("SIGQUIT: quit", "exit code 2"), "SIGQUIT: quit (exit code 2)");
  assert.equal(withExit('{"level":"info","msg":"ready"}', "killed with SIGKILL"), "killed with SIGKILL");
  assert.equal(withExit(undefined, "exit code 203"), "exit code 203");
  assert.equal(withExit("no such key", undefined), "no such key");
});

Deno.test("systemd's properties say how the process of a failed unit has exited", () => {
  const exit = (state: string, code: number, status: number, result = "signal") => {
    const out = `ActiveState=${state}\nExecMainCode=${code}\nExecMainStatus=${status}\nResult=${result}\n`;
    return systemd.read({ unit: { code: 0, out, err: "" } }).exit;
  };
  assert.equal(exit("failed", 1, 2), "exit code 2");
  assert.equal(exit("activating", 3, 11), "killed with SIGSEGV");
  assert.equal(exit("failed", 2, 9, "oom-kill"), "killed with SIGKILL for lack of memory");
  assert.deepEqual([exit("inactive", 2, 15), exit("failed", 0, 0), exit("failed", 1, 0)], [
    undefined,
    undefined,
    undefined,
  ]);
});
