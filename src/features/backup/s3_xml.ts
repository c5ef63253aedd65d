/**
 * Reads the XML answers of an S3 server.
 *
 * @module
 */
import { XMLParser } from "fast-xml-parser";
import * as v from "valibot";

const parser = new XMLParser({
  // Keys and tokens must stay exactly as they are, even if they look like numbers.
  parseTagValue: false,
  trimValues: false,
  ignorePiTags: true,
  // Without this option, numeric references such as `&#39;` are not decoded. Servers that are written in Go send them.
  htmlEntities: true,
  isArray: (tag) => tag === "Contents" || tag === "Upload",
});

const elements = v.object({
  Code: v.optional(v.string(), ""),
  Region: v.optional(v.string(), ""),
  UploadId: v.optional(v.string(), ""),
  IsTruncated: v.optional(v.string(), ""),
  NextContinuationToken: v.optional(v.string(), ""),
  Contents: v.optional(v.array(v.object({ Key: v.string() })), []),
  Upload: v.optional(v.array(v.object({ Key: v.string(), UploadId: v.string() })), []),
});

/** The name of the root element, and those of its children that Quorate uses. A missing child is empty. */
export type S3Answer = { readonly root: string } & v.InferOutput<typeof elements>;

/** Parses an answer. The result is empty if the text is malformed or cut off, as the error page of a proxy may be. */
export function answerIn(xml: string): S3Answer {
  try {
    const [root = "", content] = Object.entries(parser.parse(xml.trim(), true)).find(([name]) =>
      name !== "#text"
    ) ?? [];
    // An element without children is parsed as a string.
    return { root, ...v.parse(elements, typeof content === "object" ? content : {}) };
  } catch {
    return { root: "", ...v.parse(elements, {}) };
  }
}
