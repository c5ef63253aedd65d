/**
 * Sends the read-only scripts that a node gets in one turn of the event loop as one command. That saves a channel, a
 * login shell and `sudo` for each. The scripts run in parallel, each with its own deadline, and each reply is printed as
 * soon as its script has ended. So a script that hangs delays no other.
 *
 * @module
 */
import type { Reply } from "../../model/io/fleet.ts";
import { shellWord } from "../trouble.ts";
import { GRACE_MS, replyOf } from "./exec.ts";
import { KILL_AFTER_MS, newTag } from "./login_shell_and_sudo.ts";
import { AnswerReader } from "./reply_frames.ts";
import { ENVIRONMENT } from "../../model/io/environment.ts";

/** Runs a script on the node. `parts` get its output as it arrives. */
type Send = (script: string, timeoutMs: number, parts?: readonly AnswerReader[]) => Promise<Reply>;

interface Waiting {
  readonly script: string;
  readonly timeoutMs: number;
  resolve(reply: Reply | Promise<Reply>): void;
}

/** The limit keeps a config with many services from flooding a node. */
const MOST_SCRIPTS = 12;

/** Returns a function that runs a script together with the others of this turn. */
export function together(
  send: Send,
  maxOutput: number,
): (script: string, timeoutMs: number) => Promise<Reply> {
  const waiting: Waiting[] = [];
  const flush = (): void => {
    while (waiting.length > 0) sendAll(send, waiting.splice(0, MOST_SCRIPTS), maxOutput);
  };
  return (script, timeoutMs) =>
    new Promise((resolve) => {
      if (waiting.push({ script, timeoutMs, resolve }) === 1) setTimeout(flush, 0);
    });
}

function sendAll(send: Send, all: readonly Waiting[], maxOutput: number): void {
  if (all.length === 1) {
    return all.forEach(({ script, timeoutMs, resolve }) => resolve(send(script, timeoutMs)));
  }
  const parts = all.map((one) => {
    const tag = newTag();
    return { ...one, tag, reader: new AnswerReader(tag, maxOutput) };
  });
  const lines = parts.map(({ tag, timeoutMs, script }) =>
    `part ${tag} ${timeoutMs / 1000} ${shellWord(script)} &\n`
  );
  const longestMs = Math.max(...parts.map(({ timeoutMs }) => timeoutMs));
  const begun = performance.now();
  const whole = send(scriptOf(lines.join("")), longestMs + GRACE_MS, parts.map(({ reader }) => reader));
  for (const { script, timeoutMs, reader, resolve } of parts) {
    resolve(
      Promise.race([reader.answer, whole]).then((answer) => {
        if (!("kind" in answer)) return replyOf(answer, begun, timeoutMs, { maxOutput });
        // The command exits without a reply if the node has no room for the folder. A single script needs none.
        if (answer.kind === "exited") return send(script, timeoutMs);
        return answer.kind === "timedOut"
          ? { ...answer, stdout: new Uint8Array(), stderr: new Uint8Array() }
          : answer;
      }),
    );
  }
}

/** One loop prints all replies, so that they do not mix. Their frames are those of a single script. */
const scriptOf = (parts: string): string =>
  `tmp=$(mktemp -d /run/quorate.XXXXXX || mktemp -d /dev/shm/quorate.XXXXXX) 2>/dev/null || exit
trap 'rm -rf -- "$tmp"' EXIT
trap 'exit 143' HUP INT PIPE TERM
echo 0 >"$tmp/room.code" || exit
limit=timeout
if command -v gnutimeout >/dev/null; then limit=gnutimeout; fi
part() {
  printf %s "$3" | $limit -k ${
    KILL_AFTER_MS / 1000
  } "$2" sh -c '${ENVIRONMENT}; s=$(cat); eval "$s"' >"$tmp/$1.out" 2>"$tmp/$1.err"
  echo "$1 $?"
}
{
${parts}wait
} 2>/dev/null | while read -r tag code; do
  echo "$tag begin"; echo "$tag begin" >&2
  [ ! -s "$tmp/$tag.out" ] || cat "$tmp/$tag.out"
  [ ! -s "$tmp/$tag.err" ] || cat "$tmp/$tag.err" >&2
  echo "$tag end $code 0"; echo "$tag end $code 0" >&2
done
`;
