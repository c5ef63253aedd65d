/**
 * The rules of `deno lint` for the style in CONTRIBUTING.md.
 *
 * @module
 */

type FunctionNode =
  | Deno.lint.ArrowFunctionExpression
  | Deno.lint.FunctionDeclaration
  | Deno.lint.FunctionExpression;

const noNestedTernary: Deno.lint.Rule = {
  create: (context) => ({
    ConditionalExpression(node): void {
      const isConditional = (part: Deno.lint.Node): boolean => part.type === "ConditionalExpression";
      // Report a chain of conditional expressions only once, at its outermost expression.
      if (isConditional(node.parent)) return;
      if (![node.test, node.consequent, node.alternate].some(isConditional)) return;
      context.report({ node, message: "Nested ternary", hint: "Use early returns, or a table." });
    },
  }),
};

const oneVariable: Deno.lint.Rule = {
  create: (context) => ({
    VariableDeclaration(node): void {
      // The head of a loop has room for only one declaration.
      if (node.declarations.length === 1 || node.parent.type === "ForStatement") return;
      context.report({ node, message: "Several variables in one declaration", hint: "Split it." });
    },
  }),
};

const wholeParameterNames: Deno.lint.Rule = {
  create(context) {
    function check(node: FunctionNode): void {
      const isCallback = node.parent.type === "CallExpression" || node.parent.type === "NewExpression";
      if (isCallback && !context.sourceCode.getText(node.body ?? node).includes("\n")) return;
      for (const parameter of node.params) {
        const name = nameOf(parameter);
        if (!/^[A-Za-z]$/.test(name)) continue;
        context.report({
          range: parameter.range,
          message: `One-letter parameter ${name}`,
          hint: "Say what it is.",
        });
      }
    }
    return { ArrowFunctionExpression: check, FunctionDeclaration: check, FunctionExpression: check };
  },
};

/** Returns the name of a parameter, or "" if the parameter is destructured. */
function nameOf(parameter: Deno.lint.Node | Deno.lint.Parameter): string {
  if (parameter.type === "AssignmentPattern") return nameOf(parameter.left);
  if (parameter.type === "RestElement") return nameOf(parameter.argument);
  return parameter.type === "Identifier" ? parameter.name : "";
}

export const styleRules: Readonly<Record<string, Deno.lint.Rule>> = {
  "no-nested-ternary": noNestedTernary,
  "one-variable": oneVariable,
  "whole-parameter-names": wholeParameterNames,
};
