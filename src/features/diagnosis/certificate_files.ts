/**
 * The certificates in the files that a service names.
 *
 * @module
 */
import { type Fields, fieldsIn, isSelfIssued } from "../../playbook/formats/certificate.ts";
import { type Gathered, sectionsOf } from "./gather.ts";

const asPem = (hex: string): string =>
  `-----BEGIN CERTIFICATE-----${Uint8Array.fromHex(hex).toBase64()}-----END CERTIFICATE-----`;

/**
 * The certificates in each PEM file and Java key store. The list is empty for a store that no password in the settings
 * opens.
 */
export const certificatesOf = ({ asks }: Gathered): ReadonlyMap<string, readonly Fields[]> =>
  new Map([...sectionsOf(asks, "certificates")].map(([path, lines]) => [
    path,
    fieldsIn(lines.map((line) => /^hex ([\da-f]{2})+$/.test(line) ? asPem(line.slice(4)) : line).join("\n")),
  ]));

/**
 * When a file's certificates stop being valid. A bundle of CAs is valid as long as one of them is, but a chain needs
 * all its certificates.
 */
export function validUntil(all: readonly Fields[]): number {
  const isBundle = all.every(isSelfIssued);
  return (isBundle ? Math.max : Math.min)(...all.map(({ until }) => until));
}
