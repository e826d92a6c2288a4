#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

// Small stores of a set of numbers, in the current folder. Without a bug, each is correct on Linux:
// also after a loss of power, a full disk, and failed writes and syncs.
namespace tiny {

using Element = std::uint64_t;

// The caller holds one mutex for all calls.
class Engine {
 public:
  virtual ~Engine() = default;
  // Comes first. Returns the stored elements, or ends the process and names the error.
  virtual std::vector<Element> recover() = 0;
  // True if the element may be acknowledged. Otherwise its fate is unknown.
  virtual bool add(Element element, std::unique_lock<std::mutex>& lock) = 0;
  // Whether the last add has lost against a later version, and so has changed nothing.
  virtual bool is_superseded() const { return false; }
  virtual void after_answer() {}
};

// tiny_stores_test.py lists the engines and their bugs. Null for an unknown engine.
std::unique_ptr<Engine> make_engine(const std::string& name, const std::string& bug);

// Ends the process with the text of errno, unless the call has succeeded.
void require(bool has_succeeded, const char* call);

}  // namespace tiny
