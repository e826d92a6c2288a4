plumbline_room(real_images DEPS nodes_base)
target_link_libraries(real_images PRIVATE nodes_json archive nettle)
