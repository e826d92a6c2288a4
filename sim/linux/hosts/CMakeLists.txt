plumbline_room(sim_hosts DEPS plumbline_sim sim_linux sim_coverage sim_descriptors sim_images
  sim_inputs LIBS resolv)
