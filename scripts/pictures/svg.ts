/**
 * Helpers that all SVG pictures use.
 *
 * @module
 */

export const escaped = (text: string): string =>
  text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");

export interface Picture {
  /** The title for screen readers. */
  readonly title: string;
  readonly width: number;
  readonly height: number;
  readonly style: string;
  readonly body: readonly string[];
}

/** A picture brings its own background (the class `back`), so it is readable on a page of any colour. */
export const svg = ({ title, width, height, style, body }: Picture): string =>
  [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img">`,
    `<title>${escaped(title)}</title>`,
    `<style>${style}</style>`,
    `<rect class="back" width="${width}" height="${height}" rx="8"/>`,
    ...body,
    "</svg>\n",
  ].join("\n");
