# Data of released versions, which must open unchanged.

add_executable(released_client client.cc)
target_link_libraries(released_client PRIVATE plumbline_flags nodes_client real_asio)
plumbline_script(released $<TARGET_FILE:plumbd> $<TARGET_FILE:plumbctl>
  $<TARGET_FILE:released_client>)

plumbline_script(data PROGRAMS CASES Second Third Fourth Fifth Sixth)
