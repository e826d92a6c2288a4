#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <string>
#include <utility>

namespace plumbline {

// Owns what a call such as open() has returned, also if that is -1.
class Descriptor {
 public:
  explicit Descriptor(int number = -1) : number_(number) {}
  Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }

  int get() const { return number_; }
  // Leads to the file even after a mount has hidden it.
  std::string path() const { return "/proc/self/fd/" + std::to_string(number_); }

 private:
  int number_;
};

// Holds a file or folder without opening it for reads or writes.
inline Descriptor open_path(const std::string& path) {
  return Descriptor(::open(path.c_str(), O_PATH | O_CLOEXEC));
}

}  // namespace plumbline
