; No node is captured twice, so it does not matter which of several patterns an editor lets win.
; Names that are only variables have no capture.

; Comments

(comment) @comment
(doc_comment) @comment.documentation

; Literals

[(integer) (negative_integer) (duration)] @number
(boolean) @boolean
(string) @string
(escape_sequence) @string.escape

; Keywords

[
  "use" "type" "extern" "system" "machine" "network" "extends" "transformer" "check" "test"
  "message" "node" "input" "output" "durable" "ghost" "state" "timer" "every" "after"
  "inductive" "invariant" "liveness" "eventually" "always" "monitor" "step" "lift" "requires"
  "proof" "lemma" "uses" "without" "before" "keeps" "ensures"
  "packets" "var" "fair" "strong" "unfair" "rule" "restrict"
  "under" "bound" "only" "ordered" "quiet" "clocks" "per" "domain" "clients" "constraint" "symmetric" "holds" "proves" "violates" "reaches"
  "deadlock" "free" "refines" "by" "linearizable" "as" "expect"
  "program" "runs" "env" "reset" "lines" "receives" "sends" "key" "ignore"
  "on" "reboot" "down" "timeout" "when" "from" "to" "at" "inner"
  "let" "send" "broadcast" "start" "stop" "assert" "deliver" "crash"
  "call" "of" "within" "choose" "choosing" "answer"
  (reduce_clause)
] @keyword

["await" "until" "sleep" "spawn"] @keyword.coroutine
; `yield` is a name that stands alone.
((block (identifier) @keyword.coroutine) (#eq? @keyword.coroutine "yield"))
((arm body: (identifier) @keyword.coroutine) (#eq? @keyword.coroutine "yield"))

["fn" "proc"] @keyword.function
["if" "else" "match"] @keyword.conditional
["for" "loop" "while"] @keyword.repeat
; `break` and `continue` are names that stand alone.
((block (identifier) @keyword.repeat) (#any-of? @keyword.repeat "break" "continue"))
((arm body: (identifier) @keyword.repeat) (#any-of? @keyword.repeat "break" "continue"))
"return" @keyword.return
["in" "not" "is" "forall" "exists"] @keyword.operator

; Types and constructors

(primitive_type) @type.builtin
(type_identifier) @type
(constructor) @constructor
["set" "map"] @constructor

; Functions, rules, properties: what has a name and a body

(function_declaration name: (identifier) @function)
(proc_declaration name: (identifier) @function)
(transformer_declaration name: (identifier) @function)
(proof_declaration subject: (identifier) @function)
(call_expression function: (identifier) @function.call)
"count" @function.call
(method_expression method: (identifier) @function.method)

(rule_declaration name: (identifier) @function)
(restrict_declaration rule: (identifier) @function)
(bound_clause rule: (identifier) @function.call)
(without_clause (identifier) @function.call)
(rule_step rule: (identifier) @function.call)
(packet_step rule: (identifier) @function.call)

(invariant_declaration name: (identifier) @label)
(liveness_declaration name: (identifier) @label)
(claim_declaration name: (identifier) @label)
(uses_list (identifier) @label)
(without_declaration (identifier) @label)
(holds_clause (identifier) @label)
(violates_clause (identifier) @label)
(reaches_clause name: (identifier) @label)

; Networks and modules

(network_declaration name: (identifier) @module)
(network_declaration extends: (identifier) @module)
(transformer_declaration from: (identifier) @module)
(transformer_declaration to: (identifier) @module)
(under_clause network: (identifier) @module)
(refines_clause network: (identifier) @module)
(test_declaration network: (identifier) @module)
(module_path (identifier) @module)

; Variables that are declared here, and fields

(self) @variable.builtin
(parameter name: (identifier) @variable.parameter)
(literal_parameter pattern: (identifier) @variable.parameter)
(binder name: (identifier) @variable.parameter)
(restrict_declaration binder: (identifier) @variable.parameter)
(state_declaration name: (identifier) @variable.member)
(timer_declaration name: (identifier) @variable.member)
(state_mapping name: (identifier) @variable.member)
(timeout_mapping timer: (identifier) @variable.member)
(env_mapping name: (identifier) @variable.member)
(field name: (identifier) @property)
(field_expression field: (identifier) @property)
(labelled_argument label: (identifier) @property)
(labelled_pattern label: (identifier) @property)
(domain_clause field: (identifier) @property)
(packets_declaration discipline: (identifier) @constant.builtin)
(service_declaration protocol: (identifier) @constant.builtin)
((await_expression quorum: (identifier) @constant.builtin) (#any-of? @constant.builtin "all" "majority"))
; `settled` is a name, except as a condition of a claim.
((binary_expression left: (identifier) @constant.builtin operator: ["&&" "==>"]) (#eq? @constant.builtin "settled"))
((binary_expression operator: "&&" right: (identifier) @constant.builtin) (#eq? @constant.builtin "settled"))
((reaches_clause goal: (identifier) @constant.builtin) (#eq? @constant.builtin "settled"))
(wildcard) @character.special

; Punctuation

[
  "==>" "||" "&&" "==" "!=" "<" "<=" ">" ">=" "|" "&" "+" "-" "++" "*" "/" "%" "!" ".." "..=" "=" ":=" "+=" "-=" "=>" "~>"
] @operator

["(" ")" "[" "]" "{" "}"] @punctuation.bracket
["," "." ":" ";"] @punctuation.delimiter
