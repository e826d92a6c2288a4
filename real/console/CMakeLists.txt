plumbline_room(real_console DEPS real_browse nodes_client nodes_map)
add_subdirectory(page)
