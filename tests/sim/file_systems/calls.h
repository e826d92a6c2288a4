#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"

namespace plumbline::oracle {

// Each call is one line, such as "write a 100 20 O_DSYNC". README.md lists them.
using Calls = std::vector<std::string>;

Calls split_calls(std::string_view text);  // at each "; "
std::string join_calls(const Calls& calls);
// Such a call stands for what the kernel may do by itself. Only real file systems get it.
inline bool is_of_kernel(std::string_view call) { return call.starts_with('~'); }
// During such a call the device rejects writes.
inline bool is_failing(std::string_view call) { return call.ends_with(" FAIL"); }

// Makes calls in the working directory. Their files stay open and mapped until the call "close",
// or until the end of this object, because a close can start a write-back.
class Caller {
 public:
  // `set_errors` gets true before each failing call, and false after it.
  explicit Caller(std::function<void(bool)> set_errors) : set_errors_(std::move(set_errors)) {}

  // Returns a line for each call that has failed, except for those of the kernel.
  std::string perform(const Calls& calls);

 private:
  struct Call;

  bool perform(const Call& call);
  void await_write_back();
  bool write(const Call& call);
  bool use_mapping(const Call& call);
  int open(const std::string& path, int flags);

  std::function<void(bool)> set_errors_;
  std::vector<Descriptor> files_;
  std::vector<std::shared_ptr<void>> mappings_;
  Descriptor held_;    // the file "@"
  char letter_ = 'a';  // fills the next write
};

}  // namespace plumbline::oracle
