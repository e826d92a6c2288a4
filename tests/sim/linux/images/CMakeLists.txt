add_executable(open_image open_image.cc)
target_link_libraries(open_image PRIVATE sim_images nodes_json)
target_compile_options(open_image PRIVATE -O0)
plumbline_script(images $<TARGET_FILE:open_image>)
