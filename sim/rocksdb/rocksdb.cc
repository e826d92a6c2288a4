// RocksDB takes threads, ids and random numbers from the machine in places that its Env does not
// reach. This file replaces those functions by definitions of the same names. While code of a node
// runs, they use the simulated node. At all other times they call RocksDB's own.
//
// Each is declared as a free function with the symbol of the original. A member function receives
// its object as the first argument.
#include <dlfcn.h>
#include <pthread.h>
#include <rocksdb/env.h>
#include <rocksdb/status.h>

#include <cstdint>
#include <string>

#include "nodes/base/assert.h"
#include "nodes/storage/rocksdb_version.h"
#include "sim/simulated_code.h"
#include "sim/workers.h"

namespace plumbline::sim {

// The layout of rocksdb::port::CondVar, without its own functions.
struct Condition {
  pthread_cond_t condition;
  void* mutex;  // rocksdb::port::Mutex
};
void lock(void* mutex) __asm__("_ZN7rocksdb4port5Mutex4LockEv");
void unlock(void* mutex) __asm__("_ZN7rocksdb4port5Mutex6UnlockEv");

namespace {

// What a thread would wait for, a job does: there are no other threads.
bool run_job_instead(const Condition& waiting) {
  unlock(waiting.mutex);
  const bool ran = running_workers().run_next();
  lock(waiting.mutex);
  return ran;
}

// `renamed` is the function in the static library (make_replaceable.sh). It is null in a program
// that uses the shared library.
template <class Function>
Function* original(Function* renamed, const char* symbol) {
  return renamed != nullptr ? renamed : reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, symbol));
}

// RocksDB makes this once for each process, and asks the machine for its processors. So that no
// node is the first, it is made when the program starts.
[[maybe_unused]] const rocksdb::Env* const made_before_any_node = rocksdb::Env::Default();
// The same for the generator of seeds that comes with the first cache. Default options have one.
[[maybe_unused]] const bool has_made_a_cache = rocksdb::Options().table_factory != nullptr;

}  // namespace

#define PLUMB_REPLACE(RESULT, NAME, SYMBOL, PARAMETERS, ARGUMENTS)            \
  RESULT NAME PARAMETERS __asm__(SYMBOL);                                     \
  [[gnu::weak]] RESULT renamed_##NAME PARAMETERS __asm__("original_" SYMBOL); \
  static RESULT original_##NAME PARAMETERS {                                  \
    static auto* const function = original(&renamed_##NAME, SYMBOL);          \
    return function ARGUMENTS;                                                \
  }                                                                           \
  RESULT NAME PARAMETERS

PLUMB_REPLACE(void, wait, "_ZN7rocksdb4port7CondVar4WaitEv", (Condition * self), (self)) {
  if (!in_simulated_code()) return original_wait(self);
  PLUMB_ASSERT(run_job_instead(*self), "RocksDB waits, and no job is left that could end that");
}

// True when the time has passed.
PLUMB_REPLACE(bool, timed_wait, "_ZN7rocksdb4port7CondVar9TimedWaitEm",
              (Condition * self, std::uint64_t until), (self, until)) {
  if (!in_simulated_code()) return original_timed_wait(self, until);
  return !run_job_instead(*self);
}

// Twenty digits, as RocksDB expects them.
PLUMB_REPLACE(std::string, session_id, "_ZN7rocksdb6DBImpl19GenerateDbSessionIdB5cxx11EPNS_3EnvE",
              (void* env), (env)) {
  if (!in_simulated_code()) return original_session_id(env);
  std::string id = std::to_string(running_workers().unique_bits());
  id.insert(0, 20 - id.size(), '0');
  return id;
}

PLUMB_REPLACE(void, raw_unique_id, "_ZN7rocksdb19GenerateRawUniqueIdEPmS0_b",
              (std::uint64_t* high, std::uint64_t* low, bool without_machine),
              (high, low, without_machine)) {
  if (!in_simulated_code()) return original_raw_unique_id(high, low, without_machine);
  *high = running_workers().unique_bits();
  *low = running_workers().unique_bits();
}

// A rocksdb::Random is one number of 32 bits, from 1 to 2^31 - 2.
PLUMB_REPLACE(std::uint32_t*, thread_generator, "_ZN7rocksdb6Random14GetTLSInstanceEv", (), ()) {
  return in_simulated_code() ? &running_workers().generator() : original_thread_generator();
}

PLUMB_REPLACE(int, core_number, "_ZN7rocksdb4port14PhysicalCoreIDEv", (), ()) {
  return in_simulated_code() ? 0 : original_core_number();
}

// A cache takes the seed of its hash from this name.
PLUMB_REPLACE(
    rocksdb::Status, host_name,
    "_ZN7rocksdb3Env17GetHostNameStringEPNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE",
    (void* self, std::string* name), (self, name)) {
  if (!in_simulated_code()) return original_host_name(self, name);
  name->clear();
  return rocksdb::Status::OK();
}

// Its thread only flushes a log that is not written.
PLUMB_REPLACE(rocksdb::Status, start_timer, "_ZN7rocksdb6DBImpl26StartPeriodicTaskSchedulerEv",
              (void* self), (self)) {
  return in_simulated_code() ? rocksdb::Status::OK() : original_start_timer(self);
}

// The file is for people, and has addresses in it. The parameters differ between versions, but
// always fit two registers, which are passed on as they are.
PLUMB_REPLACE(rocksdb::Status, write_options, PLUMB_ROCKSDB_WRITE_OPTIONS,
              (void* self, std::uintptr_t first, std::uintptr_t second), (self, first, second)) {
  return in_simulated_code() ? rocksdb::Status::OK() : original_write_options(self, first, second);
}

}  // namespace plumbline::sim
