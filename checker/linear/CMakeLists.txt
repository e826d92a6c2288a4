plumbline_room(checker_linear DEPS checker_history checker_verdict checker_mvcc)
target_link_libraries(checker_linear PRIVATE $<BUILD_INTERFACE:Boost::headers>)
