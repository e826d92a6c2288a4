add_executable(on_images on_images.cc)
target_link_libraries(on_images PRIVATE sim_hosts sim_images nodes_json)
target_compile_options(on_images PRIVATE -O0)
plumbline_script(roots $<TARGET_FILE:on_images> NAME hosts_images
  CASES Root Users Mounts Volumes Long)
