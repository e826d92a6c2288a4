plumbline_room(real_embed DEPS nodes_ring nodes_ring_http real_asio real_meters real_tls)
add_library(plumbline::embed ALIAS real_embed)
