/**
 * Wraps a script, so that the node writes a line to its system log before and after it. The node itself writes both, so they
 * cost no round trip, and the second line does not depend on the manager being alive.
 *
 * @module
 */
import { ENVIRONMENT } from "../../model/io/environment.ts";
import type { SystemLogEntry } from "../../model/io/fleet.ts";
import { shellWord } from "../trouble.ts";

/**
 * `log TEXT` writes one line, with the facility that sudo uses. `logger` blocks while the log's socket is full, so it runs in
 * the background, with a deadline, and without the streams of the reply. It waits for the previous line, to keep the order.
 */
const LOG = `previous=none
log() {
  $limit 10 sh -c 'while [ -e "/proc/$1" ]; do sleep 0.05; done; exec logger -t quorate -p authpriv.notice -- "$2"' \\
    sh "$previous" "$1" </dev/null >/dev/null 3>&- &
  previous=$!
}
limit=timeout
if command -v gnutimeout >/dev/null; then limit=gnutimeout; fi`;

/**
 * The script gets a shell of its own, so its variables, traps, `exec` and `$$` work as they do without the log. At the
 * deadline, `timeout` signals both shells, and the outer one survives to report that. Its own messages, such as "Terminated",
 * stay out of the reply.
 */
export function withSystemLog(script: string, entry: SystemLogEntry | undefined): string {
  if (entry === undefined) return script;
  const { text, isContinued, unfinishedCode } = entry;
  return `exec 3>&2 2>/dev/null
${LOG}
entry=${shellWord(text)} failure=failed
trap failure=interrupted TERM
${isContinued ? "" : 'log "started $entry"'}
printf %s ${shellWord(script)} | sh -c '${ENVIRONMENT}; eval "$(cat)"' 2>&3 3>&-
code=$?
case $code in
${unfinishedCode === undefined ? "" : `${unfinishedCode}) ;;`}
0) log "succeeded $entry" ;;
*) log "$failure $entry exit=$code" ;;
esac
exit $code`;
}
