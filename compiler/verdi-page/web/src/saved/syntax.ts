// Parses the expressions that a saved page can evaluate without the compiler. Their grammar is a part of the language's.

export type Expr =
  | { kind: 'literal' | 'name'; text: string }
  | { kind: 'list' | 'tuple'; items: Expr[] }
  | { kind: 'unary'; operator: string; operand: Expr }
  | { kind: 'binary'; operator: string; left: Expr; right: Expr }
  | { kind: 'field'; of: Expr; name: string }
  | { kind: 'index'; of: Expr; index: Expr }
  | { kind: 'call'; callee: Expr; args: Argument[] }
  /** `forall`, `exists`, `count`, `sum`, or `list` for a comprehension. */
  | { kind: 'loop'; form: string; binders: [string, Expr][]; filter: Expr | null; body: Expr };

export interface Argument {
  label: string | null;
  value: Expr;
}

/** The expression is wrong, or uses more of the language than a saved page knows. */
export class Unsupported extends Error {}

const TOKEN = /"(?:[^"\\]|\\.)*"|not\s+in\b|\w+|==>|[=!<>]=|&&|\|\||\+\+|\.\.|\S/g;

/** Binary operators, from the lowest precedence to the highest. */
const LEVELS = [
  ['==>'],
  ['||'],
  ['&&'],
  ['==', '!=', '<', '<=', '>', '>=', 'in', 'not in'],
  ['+', '-'],
  ['*'],
];
const [IMPLICATION, COMPARISON] = [0, 3];

const ONE: Expr = { kind: 'literal', text: '1' };

class Parser {
  private at = 0;
  private readonly tokens: string[];

  constructor(text: string) {
    this.tokens = (text.match(TOKEN) ?? []).map((token) => token.replace(/^not\s+in$/, 'not in'));
  }

  whole(): Expr {
    const expr = this.expr();
    return this.at < this.tokens.length ? this.unexpected() : expr;
  }

  private unexpected(): never {
    const token = this.tokens[this.at];
    throw new Unsupported(
      token === undefined ? 'the expression is incomplete' : `\`${token}\` is not supported here`,
    );
  }

  /** Consumes the next token if it is one of these. */
  private accept(...tokens: string[]): string | undefined {
    return tokens.includes(this.tokens[this.at] ?? '') ? this.tokens[this.at++] : undefined;
  }

  private matching(pattern: RegExp): string | undefined {
    return pattern.test(this.tokens[this.at] ?? '') ? this.tokens[this.at++] : undefined;
  }

  private before<T>(token: string, result: T): T {
    return this.accept(token) ? result : this.unexpected();
  }

  private name(): string {
    return this.matching(/^[a-z_]\w*$/i) ?? this.unexpected();
  }

  private expr(level = 0): Expr {
    const operators = LEVELS[level];
    if (!operators) return this.unary();
    let left = this.expr(level + 1);
    for (let operator; (operator = this.accept(...operators));) {
      left = { kind: 'binary', operator, left, right: this.expr(level === IMPLICATION ? level : level + 1) };
      if (level === COMPARISON) break;
    }
    return left;
  }

  private unary(): Expr {
    const operator = this.accept('!', '-');
    if (operator) return { kind: 'unary', operator, operand: this.unary() };
    const form = this.accept('forall', 'exists');
    if (form) return { kind: 'loop', form, ...this.clauses(':'), body: this.expr() };
    let expr = this.primary();
    for (let token; (token = this.accept('.', '[', '('));) {
      if (token === '.') expr = { kind: 'field', of: expr, name: this.name() };
      else if (token === '[') expr = { kind: 'index', of: expr, index: this.before(']', this.expr()) };
      else expr = { kind: 'call', callee: expr, args: this.accept(')') ? [] : this.args() };
    }
    return expr;
  }

  private primary(): Expr {
    const literal = this.matching(/^(?:\d\w*|true|false|"[^\\]*")$/);
    if (literal) return { kind: 'literal', text: literal };
    if (this.accept('(')) {
      const first = this.expr();
      return this.accept(')') ? first : { kind: 'tuple', items: this.items(first, ')') };
    }
    if (this.accept('[')) {
      if (this.accept(']')) return { kind: 'list', items: [] };
      const first = this.expr();
      return this.accept('for')
        ? { kind: 'loop', form: 'list', body: first, ...this.clauses(']') }
        : { kind: 'list', items: this.items(first, ']') };
    }
    const text = this.name();
    if (text === 'count' && this.accept('('))
      return { kind: 'loop', form: text, body: ONE, ...this.clauses(')') };
    if (text === 'sum' && this.accept('('))
      return { kind: 'loop', form: text, body: this.before('for', this.expr()), ...this.clauses(')') };
    return { kind: 'name', text };
  }

  private args(): Argument[] {
    const args: Argument[] = [];
    do
      args.push({
        label: this.tokens[this.at + 1] === ':' ? this.before(':', this.name()) : null,
        value: this.expr(),
      });
    while (this.accept(','));
    return this.before(')', args);
  }

  private items(first: Expr, end: string): Expr[] {
    const items = [first];
    while (this.accept(',')) items.push(this.expr());
    return this.before(end, items);
  }

  private clauses(end: string): { binders: [string, Expr][]; filter: Expr | null } {
    const binders: [string, Expr][] = [];
    do binders.push([this.before('in', this.matching(/^[a-z_]\w*$/) ?? this.unexpected()), this.expr()]);
    while (this.accept(','));
    return this.before(end, { binders, filter: this.accept('if') ? this.expr() : null });
  }
}

export const parseExpression = (text: string): Expr => new Parser(text).whole();
