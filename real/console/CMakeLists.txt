plumbline_room(real_console DEPS real_browse nodes_client)
add_subdirectory(page)
