#pragma once

#include <string>
#include <string_view>

#include "nodes/base/base64.h"
#include "nodes/controller/json.h"
#include "nodes/world/room.h"

// Writes the JSON of responses.
namespace plumbline::browse {

class Object {
 public:
  Object& json(const char* name, BytesView json) {
    controller::append_element(members_, controller::quote(name).append(":").append(json));
    return *this;
  }
  Object& text(const char* name, BytesView text) { return json(name, controller::quote(text)); }
  Object& bytes(const char* name, BytesView bytes) { return text(name, encode_base64(bytes)); }
  Object& flag(const char* name, bool flag) { return json(name, flag ? "true" : "false"); }
  template <class Number>
  Object& number(const char* name, Number number) {
    return json(name, std::to_string(number));
  }

  std::size_t size() const { return members_.size(); }
  Bytes finish() const { return "{" + members_ + "}"; }

  Room room;  // of a whole response

 private:
  Bytes members_;
};

class List {
 public:
  // With a key of 4 KiB from which the next page continues, a response stays below 64 KiB.
  static constexpr std::size_t kPageBytes = 56 << 10;

  void add(const Object& element) { controller::append_element(elements_, element.finish()); }
  // False, without effect: the page is full. The first element always fits.
  bool add_to_page(const Object& element) {
    if (!empty() && elements_.size() + element.size() > kPageBytes) return false;
    add(element);
    return true;
  }

  bool empty() const { return elements_.empty(); }
  Bytes finish() const { return "[" + elements_ + "]"; }

 private:
  Bytes elements_;
};

}  // namespace plumbline::browse
