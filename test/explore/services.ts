/**
 * The table of services.
 *
 * @module
 */
import type { Service } from "./types.ts";

export const services: Readonly<Record<string, Service>> = {};
