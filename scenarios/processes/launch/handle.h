#pragma once

#include <memory>

#include "real/asio/posix_file.h"

namespace plumbline::harness {

// Owns what a call such as open() has returned, also if that is -1.
class Handle {
 public:
  explicit Handle(int number)
      : owned_(number < 0 ? nullptr : std::make_unique<real::Descriptor>(number, "")) {}
  int get() const { return owned_ ? owned_->number() : -1; }

 private:
  std::unique_ptr<real::Descriptor> owned_;
};

}  // namespace plumbline::harness
