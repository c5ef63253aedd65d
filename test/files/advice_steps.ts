/** Finds the steps of advice in a source file, so that the checks of messages see the text that they print. */
import ts from "typescript";
import { STEPS } from "../../src/model/advice/advice_steps.ts";
import { type AdviceStep, advise } from "../../src/model/advice/advise.ts";

const VERBS = [...Object.keys(STEPS).filter((verb) => verb !== "restoreAccess"), "note", "do"];
const OTHER_KEYS = [
  "if",
  "onlyIf",
  "once",
  "unless",
  "to",
  "for",
  "in",
  "on",
  "with",
  "which",
  "soThat",
  "lines",
];

export interface FoundStep {
  readonly step: AdviceStep;
  /** Has `${…}` for each value that is not a literal. */
  readonly text: string;
  /** The position in the source at which the step ends. */
  readonly end: number;
}

/** The value of a constant in the same file, if only one has this name. */
function constantOf(name: ts.Identifier): ts.Expression | undefined {
  const values: ts.Expression[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isVariableDeclaration(node) && node.name.getText() === name.text && node.initializer) {
      values.push(node.initializer);
    }
    ts.forEachChild(node, visit);
  };
  visit(name.getSourceFile());
  return values.length === 1 ? values[0] : undefined;
}

/** The text of an argument. A constant is replaced by its text. */
function argumentOf(node: ts.Node): string | readonly unknown[] {
  const constant = ts.isIdentifier(node) ? constantOf(node) : undefined;
  const isText = constant && (ts.isStringLiteralLike(constant) || ts.isTemplateExpression(constant));
  return valueOf(isText ? constant : node);
}

function valueOf(node: ts.Node): string | readonly unknown[] {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (ts.isArrayLiteralExpression(node)) return node.elements.map(argumentOf);
  if (ts.isTemplateExpression(node)) {
    const spans = node.templateSpans.map(({ expression, literal }) => argumentOf(expression) + literal.text);
    return node.head.text + spans.join("");
  }
  if (ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.PlusToken) {
    return `${valueOf(node.left)}${valueOf(node.right)}`;
  }
  return `\${${node.getText().replaceAll(/\s+/g, " ")}}`;
}

const valueIn = (property: ts.Node | undefined): ts.Node | undefined =>
  property && ts.isPropertyAssignment(property) ? property.initializer : undefined;

function stepOf({ properties }: ts.ObjectLiteralExpression): AdviceStep | undefined {
  const entries = properties.flatMap(({ name }, at) =>
    name === undefined ? [] : [[name.getText(), argumentOf(valueIn(properties[at]) ?? name)] as const]
  );
  const verbs = entries.filter(([key]) => !OTHER_KEYS.includes(key));
  if (verbs.length !== 1 || !VERBS.includes(verbs[0]?.[0] ?? "")) return undefined;
  const step = Object.fromEntries(entries);
  const lines = step.lines && [step.lines].flat().map((line) => `\`${line}\``);
  return { ...step, lines } as AdviceStep;
}

function zooKeeperCommandOf(node: ts.Node): AdviceStep | undefined {
  const [command] = ts.isCallExpression(node) && node.expression.getText() === "inShell"
    ? node.arguments
    : [];
  return command && { shell: String(argumentOf(command)) };
}

export function stepsIn(source: string): readonly FoundStep[] {
  if (!/\b(advise|inShell)\(|\bAdviceStep\b/.test(source)) return [];
  const found: FoundStep[] = [];
  const visit = (node: ts.Node): void => {
    ts.forEachChild(node, visit);
    const step = ts.isObjectLiteralExpression(node) ? stepOf(node) : zooKeeperCommandOf(node);
    if (step !== undefined) found.push({ step, text: advise(step), end: node.end });
  };
  visit(ts.createSourceFile("source.ts", source, ts.ScriptTarget.Latest, true));
  return found;
}

/** The source with the text of each step after it, as a string on the same line. */
export const withStepTexts = (source: string): string =>
  stepsIn(source).reduceRight(
    (rest, { text, end }) => `${rest.slice(0, end)} ${JSON.stringify(text)}${rest.slice(end)}`,
    source,
  );
