plumbline_room(real_console DEPS real_browse real_meters nodes_client nodes_map)
add_subdirectory(page)
