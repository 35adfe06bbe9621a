[
  (system_body)
  (node_body)
  (network_body)
  (monitor_body)
  (proof_body)
  (lift_declaration)
  (refinement_mapping)
  (check_declaration)
  (test_declaration)
  (program_body)
  (mapping_body)
  (answers)
  (block)
  (match_expression)
  (list_expression)
  (set_expression)
  (map_expression)
  (arguments)
  (parameters)
  (fields)
] @indent.begin

["}" "]" ")"] @indent.branch @indent.end
