/**
 * The shell functions for etcd's config file.
 *
 * @module
 */
import { quote, terse } from "quorate";
import edit from "./edit.awk" with { type: "text" };
import parse from "./parse.awk" with { type: "text" };
import print from "./print.awk" with { type: "text" };
import functions from "./shell.sh" with { type: "text" };

/** The program is indented, so that none of its braces ends the shell function. */
const program = (text: string): string => quote(terse(text).replaceAll(/\n+/g, "\n "));

/** Each node check sends the reader, so the editor is a function of its own. */
export const configFileShell: string = `etcd_config_reader() {
\tetcd_parser=${program(parse)}
\tetcd_printer=${program(print)}
}
etcd_config_editor() {
\tetcd_config_reader
\tetcd_editor=${program(edit)}
}
${functions}`;
