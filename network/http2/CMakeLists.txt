# Statically, because frames.cc replaces the library's clock.
find_library(NGHTTP2_LIBRARY libnghttp2.a REQUIRED)
find_package(ZLIB REQUIRED)
plumbline_room(network_http2
  DEPS nodes_base nodes_trace nodes_world nodes_fiber LIBS ${NGHTTP2_LIBRARY} ZLIB::ZLIB)

# Distributions add such limits to older versions too, so the version does not tell.
find_file(NGHTTP2_HEADER nghttp2/nghttp2.h REQUIRED)
file(STRINGS ${NGHTTP2_HEADER} counts_glitches REGEX nghttp2_option_set_glitch_rate_limit)
if(counts_glitches)
  target_compile_definitions(network_http2 PRIVATE PLUMBLINE_NGHTTP2_COUNTS_GLITCHES=1)
endif()
