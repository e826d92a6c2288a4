#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// Decides what one client of a workload such as `set` asks for. It knows no server and no protocol.
// What it remembers is in the client's slot, and so survives a restart of the client.
class Generator {
 public:
  struct Call {
    checker::Function function = checker::Function::kRead;
    std::string key = {};
    checker::Value::List arguments = {};
    std::string own_name = {};  // of Function::kOwn
  };
  enum class Intent { kRead, kWrite, kSwap, kAny };
  struct Turn {
    std::uint64_t number = 0;  // each is used once
    std::int64_t value = 0;    // unique in the run
    Intent intent = Intent::kAny;
    // It only tries whether the server works, with the key of this number, counted from 0.
    bool is_trial = false;
    std::int64_t trial_key = 0;
  };

  virtual ~Generator() = default;

  // Waits until draw() has a call. False if it never will.
  virtual bool prepare(Yield& /*yield*/) { return true; }
  // Whether a trial's write hides what its key has lost.
  virtual bool overwrites() const { return false; }
  virtual Call draw(const Turn& turn) = 0;
  virtual void see(const checker::Operation& /*answer*/) {}
  // What must succeed before anything else is drawn, such as the release of a lock.
  virtual std::optional<Call> owed() const { return std::nullopt; }
  // They read all data of a node, together with the calls that read_on() adds.
  virtual std::vector<Call> final_reads() const = 0;
  virtual std::optional<Call> read_on(const checker::Operation& /*answer*/) const {
    return std::nullopt;
  }
};

struct GeneratorInfo {
  enum class Reads { kNever, kAtTheEnd, kAlways };

  const char* name;
  const char* model;  // of the checker
  Reads reads;
  std::unique_ptr<Generator> (*make)(const ClientContext&);
  std::vector<checker::Function> functions = {};  // of its calls
};

std::span<const GeneratorInfo> generators();
// nullptr if there is none.
const GeneratorInfo* generator_named(std::string_view name);

}  // namespace plumbline::scenarios
