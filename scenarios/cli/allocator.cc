// The settings of jemalloc, which reads them from this symbol.
// - Each seed has a new process. Huge pages spare it most of its page faults.
// - To return unused pages after a while, jemalloc would read the real clock in simulated code.
extern "C" {
extern const char* const malloc_conf;  // NOLINT(readability-identifier-naming): jemalloc's name
const char* const malloc_conf = "thp:always,dirty_decay_ms:-1,muzzy_decay_ms:-1";
}
