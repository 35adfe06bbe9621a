/**
 * Tree-sitter grammar for Verdi (.verdi).
 *
 * Two choices shape it:
 *
 * - Newlines end statements, and `src/scanner.c` finds them. It is asked only where the grammar has room for
 *   a `_newline`, so nothing here needs to say "outside parentheses": inside them no rule takes one.
 * - Most of the language's words are keywords only where they can stand as such (`drop` is a method of lists,
 *   `crash` a network). Where such a word may also begin an expression, `_soft_name` lets it be a name.
 *   The scanner decides where that takes more than one token, or where a space matters: `keeps (a)`, but `keeps(a)`.
 */

/// <reference types="tree-sitter-cli/dsl" />
// @ts-check

const PREC = {
  quantifier: 1,
  implies: 2,
  or: 3,
  and: 4,
  compare: 5,
  range: 6,
  set: 7,
  add: 8,
  multiply: 9,
  unary: 10,
  postfix: 11,
};

/** Words that begin a statement or an expression, but are names where nothing that they could begin follows. */
const SOFT = [
  'set', 'map', 'count',
  'send', 'broadcast', 'output', 'start', 'stop', 'assert', 'sleep',
  'input', 'timeout', 'deliver', 'crash', 'reboot', 'always',
];

/** `rule`, one or more times, separated by commas, a trailing comma allowed. */
const commaSep1 = (rule) => seq(rule, repeat(seq(',', rule)), optional(','));
const commaSep = (rule) => optional(commaSep1(rule));

/** The same at the end of a line, which goes on after a comma. */
const listed = ($, rule) => seq(rule, repeat(seq(',', optional($._newline), prec.dynamic(1, rule))), optional(','));

/** `{ … }` around things that each end at a newline or `;`. */
const lines = ($, rule) => seq('{', optional($._ends), optional(seq(rule, repeat(seq($._ends, rule)), optional($._ends))), '}');

module.exports = grammar({
  name: 'verdi',

  word: ($) => $.identifier,

  // The scanner never makes a `uses`. It only asks whether one can follow.
  externals: ($) => [$._newline, $._ghost, $._keeps, $._requires, $._ensures, $._await, $._until, $._choose, $._answer, $._spawn, $._loop, $._while, 'uses'],

  // Text that is copied from a web page may have no-break spaces. `is_blank` in the scanner must agree.
  extras: ($) => [/[\s\u00a0\u2007\u202f]/, $.comment, $.doc_comment],

  supertypes: ($) => [$._item, $._statement, $._expression, $._pattern, $._type, $._clause, $._step],

  // The comma after an `assert` in an arm is the arm's, or stands before the reason.
  // `always` after `eventually` may be a name.
  conflicts: ($) => [
    [$.assert_statement],
    [$._eventuality],
    // Only a block tells the loop `while (a) { … }` from the call `while(a)`.
    [$.while_statement, $._expression],
    // Only the next line tells whether a comma at the end of a line continues a list.
    [$.without_clause],
    [$.only_clause],
    [$.ordered_clause],
    [$.symmetric_clause],
    [$.holds_clause],
    [$.violates_clause],
    [$.step_choices],
  ],

  rules: {
    source_file: ($) => seq(optional($._ends), optional(seq($._item, repeat(seq($._ends, $._item)), optional($._ends)))),

    _ends: ($) => repeat1(choice($._newline, ';')),

    // Three slashes make a doc comment; two, or more than three, a plain one.
    comment: (_) => token(seq('//', optional(choice(/[^/\n][^\n]*/, /\/\/[^\n]*/)))),
    doc_comment: (_) => token(seq('///', optional(/[^/\n][^\n]*/))),

    // Items

    _item: ($) =>
      choice(
        $.use_declaration,
        $.type_declaration,
        $.function_declaration,
        $.constant_declaration,
        $.system_declaration,
        $.library_node_declaration,
        $.network_declaration,
        $.transformer_declaration,
        $.proof_declaration,
        $.check_declaration,
        $.test_declaration,
        $.program_declaration,
      ),

    use_declaration: ($) =>
      seq('use', field('source', choice($.module_path, seq($.string, '.'))), '{', commaSep($._any_name), '}'),

    // With the dot before the brace, so that one token of look-ahead tells where it ends.
    module_path: ($) => repeat1(seq($.identifier, '.')),

    type_declaration: ($) =>
      seq(
        'type',
        field('name', $.type_identifier),
        field('parameters', optional($.type_parameters)),
        choice(field('fields', $.fields), seq('=', field('body', choice($._type, $.variants)))),
      ),

    variants: ($) =>
      choice(
        seq('|', $.variant, repeat(seq('|', $.variant))),
        seq($.variant, repeat1(seq('|', $.variant))),
        prec(-1, alias($._variant_with_fields, $.variant)),
      ),

    variant: ($) => seq(field('name', $._constructor), field('fields', optional($.fields))),
    _variant_with_fields: ($) => seq(field('name', $._constructor), field('fields', $.fields)),

    fields: ($) => seq('(', commaSep($.field), ')'),
    field: ($) =>
      seq(field('name', $._any_name), ':', field('type', $._type), optional(seq('=', field('default', $._expression)))),

    type_parameters: ($) => seq('<', commaSep1($.type_identifier), '>'),

    function_declaration: ($) =>
      seq(
        'fn',
        field('name', $.identifier),
        field('type_parameters', optional($.type_parameters)),
        field('parameters', $.parameters),
        optional(seq(':', field('result', $._type))),
        field('body', $.block),
      ),

    constant_declaration: ($) => seq('let', $._slot),

    parameters: ($) => seq('(', commaSep($.parameter), ')'),
    parameter: ($) =>
      seq(
        field('name', $._any_name),
        optional(seq(':', field('type', $._type))),
        optional(seq('=', field('default', $._expression))),
      ),

    system_declaration: ($) =>
      seq(
        optional('extern'),
        'system',
        field('name', $.type_identifier),
        field('type_parameters', optional($.type_parameters)),
        field('parameters', optional($.parameters)),
        choice(field('body', $.system_body), seq('=', field('application', $._expression))),
      ),

    system_body: ($) => lines($, $._system_item),

    _system_item: ($) =>
      choice(
        $.type_declaration,
        $.function_declaration,
        $.message_declaration,
        $.node_declaration,
        $.invariant_declaration,
        $.liveness_declaration,
        $.monitor_declaration,
        $.lift_declaration,
        $.requires_declaration,
      ),

    message_declaration: ($) => seq('message', $._alternatives),
    input_declaration: ($) => seq('input', $._alternatives),
    output_declaration: ($) => seq('output', $._alternatives),
    _alternatives: ($) => seq(optional('|'), $.variant, repeat(seq('|', $.variant))),

    node_declaration: ($) =>
      seq(
        'node',
        choice(
          seq(field('name', $.type_identifier), optional(seq('[', field('count', $._expression), ']'))),
          seq('for', field('wraps', $._type)),
        ),
        choice(field('body', $.node_body), seq('=', field('instance', $.instance))),
      ),

    library_node_declaration: ($) =>
      seq(
        'node',
        field('name', $.type_identifier),
        field('type_parameters', optional($.type_parameters)),
        field('parameters', optional($.parameters)),
        field('body', $.node_body),
      ),

    instance: ($) => seq(field('node', choice($.type_identifier, $.generic_type)), field('arguments', optional($.arguments))),

    node_body: ($) => lines($, $._node_item),

    _node_item: ($) =>
      choice(
        $.input_declaration,
        $.output_declaration,
        $.state_declaration,
        $.durable_inner,
        $.timer_declaration,
        $.handler,
        $.proc_declaration,
        $.function_declaration,
      ),

    state_declaration: ($) => seq(optional(choice('durable', 'ghost')), 'state', choice($._slot, $._chosen_slot)),

    durable_inner: (_) => seq('durable', 'inner'),

    _chosen_slot: ($) => seq(field('name', $.identifier), ':', field('type', $._type), 'in', field('domain', $._expression)),

    _slot: ($) =>
      seq(
        field('name', $.identifier),
        optional(seq(':', field('type', $._type))),
        optional(seq('=', field('value', $._expression))),
      ),

    timer_declaration: ($) =>
      seq(
        'timer',
        field('name', $.identifier),
        optional(seq(choice('every', 'after'), field('duration', $._expression))),
      ),

    handler: ($) => seq(optional(choice($._fairness, 'unfair')), 'on', $._event, optional($._guard), field('body', $.block)),

    _fairness: (_) => seq(optional('strong'), 'fair'),

    _event: ($) =>
      choice(
        'start',
        'reboot',
        seq('input', field('pattern', $._pattern), optional(seq('from', $.binder))),
        seq('message', field('pattern', $._pattern), optional(seq('from', $.binder))),
        seq('call', field('call', $.variant), optional(seq(':', field('result', $._type))), optional(seq('from', $.binder))),
        seq('down', $.binder, optional(seq('for', $._constructor, repeat(seq(',', $._constructor))))),
        seq('timeout', optional('inner'), field('timer', $.identifier)),
      ),

    binder: ($) => seq(field('name', $.identifier), optional(seq(':', field('type', $._type)))),

    _guard: ($) => seq('when', field('guard', $._expression)),

    proc_declaration: ($) =>
      seq(
        'proc',
        field('name', $.identifier),
        field('parameters', $.parameters),
        optional(seq(':', field('result', $._type))),
        field('body', $.block),
      ),

    invariant_declaration: ($) =>
      seq(optional('inductive'), 'invariant', field('name', $.identifier), ':', field('body', $._expression)),

    liveness_declaration: ($) =>
      seq(
        'liveness',
        field('name', $.identifier),
        optional(seq('(', commaSep($.draw), optional(seq('if', field('filter', $._expression))), ')')),
        ':',
        choice(seq($._eventuality, $._expression), seq($._expression, '~>', $._expression)),
      ),
    _eventuality: (_) => choice('eventually', seq('always', 'eventually'), seq('eventually', 'always')),

    monitor_declaration: ($) => seq('monitor', field('name', $._any_name), field('body', $.monitor_body)),
    monitor_body: ($) => lines($, choice($.state_declaration, $.monitor_handler)),
    monitor_handler: ($) =>
      seq(
        'on',
        choice('step', seq(choice('input', 'output'), field('pattern', $._pattern), optional(seq('at', $.binder)))),
        optional($._guard),
        field('body', $.block),
      ),

    lift_declaration: ($) => seq('lift', lines($, choice($.lift_state, $.lift_packets))),
    lift_state: ($) => seq('state', $.binder, '=', $._expression),
    lift_packets: ($) => seq('packets', '=', $._expression),

    requires_declaration: ($) => seq('requires', field('condition', $._expression)),

    transformer_declaration: ($) =>
      seq(
        'transformer',
        field('name', $.identifier),
        field('parameters', $.transformer_parameters),
        optional(seq('from', field('from', $.identifier))),
        optional(seq('to', field('to', $.identifier))),
        field('body', $.system_body),
      ),

    transformer_parameters: ($) => seq('(', $.subject, repeat(seq(',', $.parameter)), optional(','), ')'),
    subject: ($) => seq(field('name', $._any_name), ':', choice('system', 'machine')),

    // Proofs

    proof_declaration: ($) => seq('proof', field('subject', $._any_name), optional($.uses_list), field('body', $.proof_body)),

    proof_body: ($) => lines($, $._proof_item),

    _proof_item: ($) =>
      choice(
        $.type_declaration,
        $.function_declaration,
        $.state_declaration,
        $.node_declaration,
        $.requires_declaration,
        $.without_declaration,
        $.claim_declaration,
        $.annotation,
      ),

    without_declaration: ($) => seq('without', $._names),

    // A claim without a body is about an invariant that the system declares.
    claim_declaration: ($) =>
      seq(
        choice('invariant', 'lemma'),
        field('name', $._any_name),
        field('parameters', optional($.parameters)),
        optional($.uses_list),
        optional(seq(':', field('body', $._expression))),
      ),

    annotation: ($) =>
      seq(
        choice('before', 'after', 'for', 'proc'),
        field('statement', $.string),
        optional(seq('in', field('within', $.string))),
        field('body', $.block),
      ),

    uses_list: ($) => seq('uses', $._names),
    _names: ($) => seq($._any_name, repeat(seq(',', $._any_name))),

    // Networks

    network_declaration: ($) =>
      seq(
        'network',
        field('name', $.identifier),
        field('parameters', optional($.parameters)),
        optional(seq('extends', field('extends', $.identifier), optional($.arguments))),
        field('body', $.network_body),
      ),

    network_body: ($) => lines($, $._network_item),

    _network_item: ($) =>
      choice($.packets_declaration, $.var_declaration, $.rule_declaration, $.restrict_declaration, $.function_declaration),

    packets_declaration: ($) => seq('packets', ':', field('discipline', $.identifier)),
    var_declaration: ($) => seq('var', $._slot),

    rule_declaration: ($) =>
      seq(
        optional($._fairness),
        'rule',
        field('name', $.identifier),
        optional(seq('(', commaSep($.draw), ')')),
        optional($._guard),
        field('body', $.block),
      ),

    restrict_declaration: ($) =>
      seq(
        'restrict',
        field('rule', $.identifier),
        optional(seq('(', commaSep(field('binder', $.identifier)), ')')),
        $._guard,
      ),

    // Checks and tests

    check_declaration: ($) =>
      seq(
        'check',
        field('title', $.string),
        field('subject', $._expression),
        optional(seq(optional($._newline), 'for', commaSep1($.draw))),
        // A condition may stand on the line after its clause.
        lines($, choice(seq($._clause, optional($.clause_condition)), $.clause_condition)),
      ),
    clause_condition: ($) => seq('if', $._expression),

    _clause: ($) =>
      choice(
        $.under_clause,
        $.bound_clause,
        $.without_clause,
        $.only_clause,
        $.ordered_clause,
        $.from_clause,
        $.domain_clause,
        $.clients_clause,
        $.constraint_clause,
        $.symmetric_clause,
        $.reduce_clause,
        $.clocks_clause,
        $.holds_clause,
        $.violates_clause,
        $.reaches_clause,
        $.deadlock_clause,
        $.refines_clause,
        $.linearizable_clause,
      ),

    under_clause: ($) => seq('under', $._network),
    _network: ($) => seq(field('network', $.identifier), optional($.arguments)),
    bound_clause: ($) =>
      seq(
        'bound',
        field('rule', $.identifier),
        field('only', optional(choice($.identifier, $._constructor))),
        '<=',
        field('limit', $._expression),
        optional(seq('per', 'node')),
      ),
    without_clause: ($) => seq('without', listed($, $.identifier)),
    only_clause: ($) => seq('only', listed($, $._constructor)),
    ordered_clause: ($) => seq('ordered', listed($, $._constructor)),
    from_clause: ($) => seq('from', field('test', $.string), optional('quiet')),
    domain_clause: ($) =>
      seq('domain', field('input', $._constructor), '.', field('field', $._any_name), '=', field('values', $._expression)),
    clients_clause: ($) => seq('clients', $._expression),
    constraint_clause: ($) => seq('constraint', $._expression),
    symmetric_clause: ($) => seq('symmetric', listed($, $.type_identifier)),
    reduce_clause: (_) => 'reduce',
    clocks_clause: ($) => seq('clocks', optional($.arguments)),
    holds_clause: ($) => seq(choice('holds', 'proves'), listed($, choice($.identifier, $.type_identifier))),
    violates_clause: ($) => seq('violates', listed($, choice($.identifier, $.type_identifier))),
    reaches_clause: ($) => seq('reaches', field('name', $.identifier), ':', field('goal', $._expression)),
    deadlock_clause: (_) => seq('deadlock', 'free'),
    refines_clause: ($) =>
      seq(optional('violates'), 'refines', $._expression, 'under', $._network, optional($.refinement_mapping)),
    refinement_mapping: ($) => seq('by', lines($, choice($.mapped_field, $.mapping_setting))),
    mapped_field: ($) =>
      seq(
        field('kind', $.type_identifier),
        optional(seq('[', field('index', choice($.identifier, $.wildcard)), ']')),
        '.',
        field('field', $.identifier),
        '=',
        field('value', $._expression),
      ),
    mapping_setting: ($) => seq(field('name', $.identifier), '=', field('value', $._expression)),
    linearizable_clause: ($) => seq('linearizable', 'as', $._expression),

    test_declaration: ($) =>
      seq(
        'test',
        field('title', $.string),
        'for',
        field('subject', $._expression),
        'under',
        $._network,
        lines($, seq($._step, optional($.step_choices))),
      ),
    step_choices: ($) => seq('choosing', listed($, $._expression)),

    _step: ($) => choice(alias($.clocks_clause, $.clocks_step), $.expect_step, $.input_step, $.packet_step, $.timeout_step, $.rule_step),

    expect_step: ($) => seq('expect', $._expression),
    input_step: ($) =>
      seq('input', field('input', $._expression), 'at', field('at', $._expression), optional(seq('from', $._expression))),
    packet_step: ($) =>
      seq(
        field('rule', $.identifier),
        optional(alias($._answer, 'answer')),
        field('message', choice($.constructor_pattern, $.identifier, $.wildcard)),
        'from',
        field('from', $._expression),
        'to',
        field('to', $._expression),
      ),
    timeout_step: ($) => seq('timeout', field('timer', $.identifier), 'at', field('at', $._expression)),
    // A bare argument is a node, a name or a literal: what else a rule takes is written in parentheses.
    rule_step: ($) =>
      seq(
        field('rule', $.identifier),
        optional(choice($.arguments, $._node_reference, $.identifier, $.integer, $.string, $.boolean)),
      ),
    _node_reference: ($) => choice($._constructor, alias($._node_index, $.index_expression)),
    _node_index: ($) => seq(field('value', $._constructor), '[', field('index', $._expression), ']'),

    // Programs: how the nodes of a system map to real processes and services

    program_declaration: ($) =>
      seq('program', field('title', $.string), 'for', field('subject', $.type_identifier), field('body', $.program_body)),

    program_body: ($) => lines($, choice($.process_declaration, $.service_declaration)),

    process_declaration: ($) =>
      seq('node', field('name', $.type_identifier), 'runs', field('command', $.text), field('body', $.mapping_body)),

    service_declaration: ($) =>
      seq(
        'node',
        field('name', $.type_identifier),
        'is',
        field('protocol', $.identifier),
        field('address', optional($.text)),
        field('body', $.mapping_body),
      ),

    mapping_body: ($) => lines($, $._mapping),

    _mapping: ($) =>
      choice(
        $.env_mapping,
        $.input_mapping,
        $.output_mapping,
        $.start_mapping,
        $.reset_mapping,
        $.call_mapping,
        $.state_mapping,
        $.timeout_mapping,
        $.message_mapping,
        $.line_mapping,
      ),

    env_mapping: ($) => seq('env', field('name', $._any_name), '=', $.text),
    input_mapping: ($) => seq('input', field('pattern', $._pattern), '=', $.text),
    output_mapping: ($) => seq('output', field('pattern', $._pattern), '=', $.text),
    message_mapping: ($) => seq('message', field('pattern', $._pattern), '=', $.text),
    line_mapping: ($) => seq(choice('crash', 'lines', 'receives', 'sends', 'key', 'ignore'), '=', $.text),
    start_mapping: ($) => seq('start', '=', $.text),
    reset_mapping: ($) => seq('reset', '=', $.text),
    call_mapping: ($) => seq('call', field('pattern', $._pattern), '=', $.text, field('answers', optional($.answers))),
    state_mapping: ($) => seq('state', field('name', $.identifier), '=', $.text),
    timeout_mapping: ($) => seq('timeout', field('timer', $.identifier), '=', choice($.text, field('call', $._constructor))),

    answers: ($) => seq('{', $.answer_arm, repeat(seq($._arm_end, $.answer_arm)), optional($._arm_end), '}'),
    answer_arm: ($) => seq(field('pattern', $._pattern), '=', $.text),

    text: ($) => seq($.string, repeat(seq('++', $.string))),

    // Types

    _type: ($) => choice($.primitive_type, $.type_identifier, $.generic_type, $.member_type, $.tuple_type, $.function_type),

    primitive_type: (_) => choice('bool', 'int', 'string'),
    generic_type: ($) => seq(field('name', $.type_identifier), '<', commaSep1($._type), '>'),
    member_type: ($) => seq(field('system', $.type_identifier), '.', field('name', $.type_identifier)),
    tuple_type: ($) => seq('(', commaSep($._type), ')'),
    function_type: ($) => seq('fn', '(', commaSep($._type), ')', ':', field('result', $._type)),

    // Statements

    block: ($) => lines($, choice($._plain_statement, $.ghost_statement, $.keeps_statement, $.contract_statement)),

    // The statements of proofs are not among `_statement`, because they cannot be the body of an arm.
    _plain_statement: ($) => choice($._statement, alias($._assert_with_uses, $.assert_statement)),
    _assert_with_uses: ($) => seq('assert', field('condition', $._expression), $.uses_list),
    ghost_statement: ($) => seq(alias($._ghost, 'ghost'), $._plain_statement),
    keeps_statement: ($) => seq(alias($._keeps, 'keeps'), field('condition', $._expression), optional($.uses_list)),
    contract_statement: ($) =>
      seq(
        choice(alias($._requires, 'requires'), alias($._ensures, 'ensures')),
        field('condition', $._expression),
        optional($.uses_list),
      ),

    _statement: ($) =>
      choice(
        $.let_statement,
        $.var_statement,
        $.assignment,
        $.send_statement,
        $.broadcast_statement,
        $.output_statement,
        $.start_statement,
        $.stop_statement,
        $.until_statement,
        $.sleep_statement,
        $.spawn_statement,
        $.choose_statement,
        $.for_statement,
        $.loop_statement,
        $.while_statement,
        $.assert_statement,
        $.return_statement,
        $.fire_statement,
        $._expression,
      ),

    let_statement: ($) =>
      seq(
        'let',
        field('pattern', $._pattern),
        optional(seq(':', field('type', $._type))),
        '=',
        field('value', $._expression),
        optional(seq('else', field('else', $.block))),
      ),
    var_statement: ($) => seq('var', $._slot),
    assignment: ($) => seq(field('place', $._expression), choice(':=', '+=', '-='), field('value', $._expression)),
    send_statement: ($) => seq('send', field('message', $._expression), 'to', field('to', $._expression)),
    broadcast_statement: ($) => seq('broadcast', field('message', $._expression), 'to', field('to', $._expression)),
    output_statement: ($) => seq('output', field('output', $._expression), optional(seq('to', field('to', $._expression)))),
    start_statement: ($) => seq('start', field('timer', $.identifier), optional(seq('after', field('duration', $._expression)))),
    stop_statement: ($) => seq('stop', field('timer', $.identifier)),
    until_statement: ($) => seq(alias($._await, 'await'), alias($._until, 'until'), field('condition', $._expression)),
    // Only the compiler knows whether `sleep(x)` calls a proc of that name. It is taken for a call here.
    sleep_statement: ($) => prec(-2, seq('sleep', $._expression)),
    spawn_statement: ($) => seq(alias($._spawn, 'spawn'), field('call', $._expression)),
    choose_statement: ($) => seq(alias($._choose, 'choose'), $.draw, optional(seq('if', field('filter', $._expression)))),
    for_statement: ($) => seq('for', field('pattern', $._pattern), 'in', field('domain', $._expression), field('body', $.block)),
    // `break` and `continue` are names here, as they are for the compiler's parser.
    loop_statement: ($) => seq(alias($._loop, 'loop'), field('body', $.block)),
    while_statement: ($) =>
      seq(alias($._while, 'while'), field('condition', choice($._expression, $.let_condition)), field('body', $.block)),
    assert_statement: ($) => seq('assert', field('condition', $._expression), optional(seq(',', field('reason', $.string)))),
    return_statement: ($) => seq('return', optional($._expression)),

    fire_statement: ($) =>
      choice(
        seq('input', $._expression, 'at', $._expression),
        seq('timeout', $._expression, 'at', $._expression),
        seq('deliver', $._expression),
        seq('crash', $._expression),
        seq('reboot', $._expression),
      ),

    // Expressions

    _expression: ($) =>
      choice(
        $.integer,
        $.duration,
        $.boolean,
        $.string,
        $.self,
        $.identifier,
        $._soft_name,
        alias($._while, $.identifier),
        $._constructor,
        $.tuple_expression,
        $.parenthesized_expression,
        $.list_expression,
        $.set_expression,
        $.map_expression,
        $.count_expression,
        $.call_expression,
        $.method_expression,
        $.field_expression,
        $.index_expression,
        $.unary_expression,
        $.await_expression,
        $.binary_expression,
        $.is_expression,
        $.quantified_expression,
        $.if_expression,
        $.match_expression,
        $.function_literal,
        $.block,
      ),

    self: (_) => 'self',
    boolean: (_) => choice('true', 'false'),
    integer: (_) => /[0-9][0-9_]*/,
    duration: (_) => /[0-9][0-9_]*(us|ms|s|min|h|d)/,

    string: ($) => seq('"', repeat(choice($.string_content, $.escape_sequence)), token.immediate('"')),
    string_content: (_) => token.immediate(prec(1, /[^"\\\n]+/)),
    escape_sequence: (_) => token.immediate(/\\([nrt0"\\]|u\{[0-9a-fA-F]*\})/),

    parenthesized_expression: ($) => seq('(', $._expression, ')'),
    tuple_expression: ($) => seq('(', optional(seq($._expression, ',', commaSep($._expression))), ')'),

    list_expression: ($) => seq('[', optional($._elements), ']'),
    set_expression: ($) => seq('set', '[', optional($._elements), ']'),
    map_expression: ($) => seq('map', '[', optional(choice(commaSep1($.entry), seq($.entry, $.comprehension))), ']'),
    _elements: ($) => choice(commaSep1($._expression), seq($._expression, $.comprehension)),
    entry: ($) => seq(field('key', $._expression), ':', field('value', $._expression)),

    comprehension: ($) => seq('for', $._draws),
    count_expression: ($) => seq('count', '(', $._draws, ')'),
    _draws: ($) => seq($.draw, repeat(seq(',', $.draw)), optional(seq('if', field('filter', $._expression)))),
    draw: ($) => seq(field('pattern', $._pattern), 'in', field('domain', $._expression)),

    call_expression: ($) =>
      prec(PREC.postfix, seq(field('function', $._expression), field('arguments', $.arguments))),
    arguments: ($) => seq('(', optional(choice(commaSep1($._argument), seq($._expression, $.comprehension))), ')'),
    _argument: ($) => choice($._expression, $.labelled_argument, $.spread_argument),
    labelled_argument: ($) =>
      seq(field('label', choice($._any_name, $._soft_name)), ':', field('value', $._expression)),
    spread_argument: ($) => seq('..', $._expression),

    method_expression: ($) =>
      prec(
        PREC.postfix + 1,
        seq(field('value', $._expression), '.', field('method', $._member), field('arguments', $.arguments)),
      ),
    field_expression: ($) => prec(PREC.postfix, seq(field('value', $._expression), '.', field('field', $._member))),
    _member: ($) => choice($.identifier, $._constructor),
    index_expression: ($) =>
      prec(PREC.postfix, seq(field('value', $._expression), '[', field('index', $._expression), ']')),

    unary_expression: ($) => prec(PREC.unary, seq(choice('!', '-'), $._expression)),

    await_expression: ($) =>
      prec.right(
        PREC.unary,
        seq(
          alias($._await, 'await'),
          optional(seq(field('quorum', $._expression), 'of')),
          field('call', $._expression),
          optional(seq('within', field('timeout', $._expression))),
        ),
      ),

    binary_expression: ($) => {
      const left = (level, operator) =>
        prec.left(level, seq(field('left', $._expression), field('operator', operator), field('right', $._expression)));
      return choice(
        prec.right(
          PREC.implies,
          seq(field('left', $._expression), field('operator', '==>'), field('right', $._expression)),
        ),
        left(PREC.or, '||'),
        left(PREC.and, '&&'),
        left(PREC.compare, choice('==', '!=', '<', '<=', '>', '>=', 'in', seq('not', 'in'))),
        left(PREC.range, choice('..', '..=')),
        left(PREC.set, choice('|', '&')),
        left(PREC.add, choice('+', '-', '++')),
        left(PREC.multiply, choice('*', '/', '%')),
      );
    },

    is_expression: ($) => prec.left(PREC.compare, seq(field('value', $._expression), 'is', field('pattern', $._pattern))),

    quantified_expression: ($) =>
      prec.right(PREC.quantifier, seq(choice('forall', 'exists'), $._draws, ':', field('body', $._expression))),

    if_expression: ($) =>
      prec.right(
        seq(
          'if',
          field('condition', choice($._expression, $.let_condition)),
          field('then', $.block),
          optional(seq('else', field('else', choice($.block, $.if_expression)))),
        ),
      ),
    let_condition: ($) => seq('let', field('pattern', $._pattern), '=', field('value', $._expression)),

    match_expression: ($) => seq('match', field('value', $._expression), '{', optional($._arms), '}'),
    _arms: ($) => seq($.arm, repeat(seq($._arm_end, $.arm)), optional($._arm_end)),
    _arm_end: ($) => choice($._ends, seq(',', optional($._ends))),
    arm: ($) => seq(field('pattern', $._pattern), '=>', field('body', $._statement)),

    function_literal: ($) =>
      seq('fn', field('name', optional($._constructor)), '(', commaSep($.literal_parameter), ')', field('body', $.block)),
    literal_parameter: ($) => seq(field('pattern', $._pattern), optional(seq(':', field('type', $._type)))),

    // Patterns

    _pattern: ($) =>
      choice(
        $.wildcard,
        $.identifier,
        $.integer,
        $.negative_integer,
        $.boolean,
        $.string,
        $.constructor_pattern,
        $.tuple_pattern,
        $.list_pattern,
        $.or_pattern,
      ),

    wildcard: (_) => '_',
    negative_integer: ($) => seq('-', $.integer),
    constructor_pattern: ($) =>
      prec.right(
        PREC.postfix,
        seq(
          optional(seq(field('type', $.type_identifier), '.')),
          field('name', $._constructor),
          optional(seq('(', commaSep(choice($._pattern, $.labelled_pattern, $.rest)), ')')),
        ),
      ),
    labelled_pattern: ($) => seq(field('label', $._any_name), ':', field('pattern', $._pattern)),
    tuple_pattern: ($) => seq('(', commaSep($._pattern), ')'),
    list_pattern: ($) => seq('[', commaSep(choice($._pattern, $.rest)), ']'),
    rest: ($) => seq('..', optional(choice($.identifier, $.wildcard))),
    or_pattern: ($) => prec.left(PREC.set, seq($._pattern, '|', $._pattern)),

    // Names

    // What a capitalised name in an expression is (a constructor, a kind of node, a system) only the checker knows.
    _constructor: ($) => alias($.type_identifier, $.constructor),
    _soft_name: ($) => prec(-1, choice(...SOFT.map((word) => alias(word, $.identifier)))),
    _any_name: ($) => choice($.identifier, $.type_identifier),
    identifier: (_) => /[a-z_][A-Za-z0-9_]*/,
    type_identifier: (_) => /[A-Z][A-Za-z0-9_]*/,
  },
});
