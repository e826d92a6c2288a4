plumbline_room(sim_images DEPS nodes_base sim_descriptors)
target_link_libraries(sim_images PRIVATE nodes_json archive nettle)
