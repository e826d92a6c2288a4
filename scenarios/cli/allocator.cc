// The settings of jemalloc, which reads them from this symbol.
// - Each seed has a new process. Huge pages spare it most of its page faults.
// - jemalloc must not read the real clock in simulated code. It would do so to return unused pages
//   after a while, and when it creates its arena for very large blocks.
// - Since it returns no pages, it must reuse them all. By default it does not split a free range
//   for a block of less than 1/64 of its size, so each copy of a large disk would take new memory.
extern "C" {
extern const char* const malloc_conf;  // NOLINT(readability-identifier-naming): jemalloc's name
const char* const malloc_conf =
    "thp:always,dirty_decay_ms:-1,muzzy_decay_ms:-1,oversize_threshold:0,"
    "lg_extent_max_active_fit:63";
}
