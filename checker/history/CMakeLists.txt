plumbline_room(checker_history LIBS nlohmann_json::nlohmann_json)
# Only source files include Boost, so a program that links the installed library needs none.
target_link_libraries(checker_history PRIVATE $<BUILD_INTERFACE:Boost::headers>)
