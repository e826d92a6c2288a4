// Any line from a script of `real --server`: an answer, a call, a finding or a declared value.

#include <cstddef>
#include <cstdint>

#include "checker/check.h"
#include "scenarios/subjects/script/client_protocol.h"
#include "scenarios/subjects/script/declarations.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace checker = plumbline::checker;
  namespace harness = plumbline::harness;
  const std::string line(reinterpret_cast<const char*>(data), size);
  if (const auto call = harness::parse_call(line))
    PLUMB_ASSERT(!fault_of(*call) && harness::request_line(*call).ends_with("}\n"));
  static_cast<void>(harness::parse_finding(line, 3));
  for (const std::string& name : harness::Declarations::variables()) {
    // The C library compiles that pattern, in a time without bound.
    if (name != "FAIL_ON_LOG") static_cast<void>(harness::Declarations().set(name, line));
  }
  checker::Operation read;
  read.function = checker::Function::kRead;
  const auto answer = harness::parse_answer(read, line);
  if (!answer) return 0;
  checker::History history;
  history.operations = {*answer};
  history.operations[0].set_note("final read");
  PLUMB_ASSERT(!fault_of(history));
  for (const char* const model : {"cas-register", "set", "counter", "bank"}) {
    history.meta.semantics = model;
    static_cast<void>(plumbline::harness::check_types(*answer, model));
    checker::check_history(history);
  }
  return 0;
}
