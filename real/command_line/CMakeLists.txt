# Users of the installed libraries need no CLI11: it has only headers.
plumbline_room(real_command_line DEPS nodes_base LIBS $<BUILD_INTERFACE:CLI11::CLI11>)
