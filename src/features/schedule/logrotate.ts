/**
 * The snippet for logrotate. The journal also rotates itself to the same names (src/state/journal.ts), at twice the size,
 * so it stays bounded without logrotate.
 *
 * @module
 */
import { type DesiredFile, heading, type Schedule } from "./schedule.ts";

export const LOGROTATE_FILE = "/etc/logrotate.d/quorate";

/**
 * The logrotate snippet. It forces uncompressed files with numbered names, regardless of the machine's defaults,
 * because `quorate journal` reads them.
 */
export const logrotate = (schedule: Schedule): DesiredFile => ({
  path: LOGROTATE_FILE,
  text: `${heading(schedule, "Do not edit: install it anew.")}
"${schedule.state.replaceAll(/[*?[\]{}]/g, "?")}/journal.jsonl" {
    monthly
    maxsize 5M
    rotate 5
    nodateext
    nocompress
    nocreate
    missingok
    notifempty
}
`,
  mode: 0o644,
});
