#pragma once

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline {

// Boost's small_vector, with pointers as iterators, and with bounds checks in every build. The
// first N elements are stored inside it, so the model checker copies a small core without an
// allocation. The testbed's headers must not include this file, because the archive has no Boost.
template <class T, std::uint32_t N>
class InlineVector : private boost::container::small_vector<T, N> {
  using Base = boost::container::small_vector<T, N>;

 public:
  using value_type = T;
  using iterator = T*;
  using const_iterator = const T*;

  InlineVector() = default;
  InlineVector(std::initializer_list<T> items) : Base(items) {}
  InlineVector(const InlineVector&) = default;
  InlineVector& operator=(const InlineVector&) = default;
  // A move leaves the source empty. Boost may leave its inline elements there.
  InlineVector(InlineVector&& other) noexcept : Base(static_cast<Base&&>(other)) { other.clear(); }
  InlineVector& operator=(InlineVector&& other) noexcept {
    if (this == &other) return *this;
    Base::operator=(static_cast<Base&&>(other));
    other.clear();
    return *this;
  }

  using Base::capacity, Base::clear, Base::data, Base::empty, Base::reserve, Base::size;

  T* begin() { return data(); }
  T* end() { return data() + size(); }
  const T* begin() const { return data(); }
  const T* end() const { return data() + size(); }
  T& operator[](std::size_t i) { return data()[checked(i)]; }
  const T& operator[](std::size_t i) const { return data()[checked(i)]; }
  T& front() { return (*this)[0]; }
  const T& front() const { return (*this)[0]; }
  T& back() { return (*this)[size() - 1]; }
  const T& back() const { return (*this)[size() - 1]; }

  // The item is built first. Boost would move the elements before it reads one as an argument.
  void push_back(T item) { Base::emplace_back(std::move(item)); }
  template <class... Args>
  T& emplace_back(Args&&... args) {
    return Base::emplace_back(T{std::forward<Args>(args)...});
  }
  void append(const T* first, const T* last) { Base::insert(Base::end(), first, last); }
  void pop_back() { truncate(size() - 1); }
  // Keeps the first `count` elements.
  void truncate(std::size_t count) {
    PLUMB_ASSERT(count <= size());
    Base::erase(Base::nth(count), Base::end());
  }
  void erase(T* position) { Base::erase(Base::nth(checked(position - data()))); }
  void erase_front(std::size_t count) {
    PLUMB_ASSERT(count <= size());
    Base::erase(Base::begin(), Base::nth(count));
  }

  friend bool operator==(const InlineVector& a, const InlineVector& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  }

 private:
  std::size_t checked(std::size_t i) const {
    PLUMB_ASSERT(i < size());
    return i;
  }
};

}  // namespace plumbline
