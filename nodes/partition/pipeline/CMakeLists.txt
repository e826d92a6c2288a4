plumbline_room(nodes_pipeline DEPS nodes_placement nodes_two_phase
  nodes_json)
