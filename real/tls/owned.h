#pragma once

#include <memory>

namespace plumbline::tls {

template <auto kFree>
struct FreeWith {
  template <class Object>
  void operator()(Object* object) const {
    kFree(object);
  }
};

// An object of OpenSSL, with the function that frees it.
template <class Object, auto kFree>
using Owned = std::unique_ptr<Object, FreeWith<kFree>>;

}  // namespace plumbline::tls
