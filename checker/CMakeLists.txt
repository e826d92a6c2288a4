add_subdirectory(history)
add_subdirectory(verdict)
add_subdirectory(linear)
add_subdirectory(sessions)
add_subdirectory(formats)
add_subdirectory(txn)
add_subdirectory(mvcc)
add_subdirectory(namespaces)
add_subdirectory(guarantees)
add_subdirectory(explain)
plumbline_room(plumbline_checker DEPS checker_history checker_verdict checker_linear
  checker_sessions
  checker_formats checker_txn checker_mvcc checker_namespaces checker_guarantees checker_explain)
add_library(plumbline::checker ALIAS plumbline_checker)
