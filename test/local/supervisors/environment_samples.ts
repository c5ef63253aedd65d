/** Lines of an environment file, and the value that systemd gives to `A`. test/lab/start_reader_test.ts asks systemd itself. */
export const ENVIRONMENT_SAMPLES: readonly { form: string; text: string; value: string | undefined }[] = [
  { form: "blanks around the name and the value", text: "  A = b c \t", value: "b c" },
  { form: "an empty value", text: "A=\nB=1", value: "" },
  { form: "two assignments and CRLF", text: "A=1\r\n\r\nA=2\r", value: "2" },
  { form: "lines that end with CR", text: "B=1\rA=2\r", value: "2" },
  { form: "comments", text: "# it's A=1\nA=2\n;A=3", value: "2" },
  { form: "a hash after the value", text: "A=1 # one", value: "1 # one" },
  { form: "export", text: "export A=1", value: undefined },
  { form: "single quotes", text: String.raw`A='x\y "$z"'`, value: String.raw`x\y "$z"` },
  { form: "double quotes", text: String.raw`A="\"x\" \\ \$ \y"`, value: String.raw`"x" \ $ \y` },
  { form: "quotes inside the value", text: "A=it's\nB='b'", value: "it's" },
  { form: "a continued line", text: "A=a,\\\nb", value: "a,b" },
  { form: "a continued line in quotes", text: 'A="-a \\\n-b"', value: "-a -b" },
  { form: "a quoted value of several lines", text: 'A="-a\nA=2"', value: "-a A=2" },
  { form: "a quote that is never closed", text: 'B="open\nA=1\n', value: undefined },
];
