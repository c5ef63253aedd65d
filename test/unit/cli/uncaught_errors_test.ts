import assert from "node:assert/strict";
import { expectStrayRejections, strayRejectionText } from "../../../src/authoring/load/stray_rejections.ts";
import { crash } from "../../../src/cli/process/uncaught_errors.ts";

function told(error: Error): string {
  let text = "";
  const err = {
    terminal: false,
    size: () => ({ columns: 80, rows: 24 }),
    write: (piece: string) => void (text += piece),
  };
  assert.equal(crash({ err }, false, error), 70);
  return text;
}

Deno.test("an uncaught error in an author's file is reported with its position, not as an internal error", () => {
  const error = new Error("inner");
  error.stack =
    "Error: inner\n    at promote (quorate:///etc/quorate/my%20playbook.ts:5:53)\n    at src/cli/commands/apply.ts:1:1";
  assert.match(told(error), /^quorate: \/etc\/quorate\/my playbook\.ts:5:53: inner\. .*nothing awaited/);
  assert.match(told(new Error("inner")), /^quorate: this should not have happened: Error: inner\n/);
});

Deno.test("an unhandled rejection in Quorate's own files is not blamed on a playbook", () => {
  expectStrayRejections();
  assert.equal(strayRejectionText(new Error("inner")), undefined);
});
