plumbline_room(checker_formats DEPS checker_history)
# Only source files include Boost, so a program that links the installed library needs none.
target_link_libraries(checker_formats PRIVATE $<BUILD_INTERFACE:Boost::headers>)
