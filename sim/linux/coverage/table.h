#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace plumbline::coverage {

// The functions of the programs under test, and which of them have run. It lies in memory that a
// campaign shares with all its supervisors. No lock protects it, since any process may be killed.
// So two of them may add the same module, and a function has run if one of its copies has.
//
// Order of calls: create() in the campaign; hand_over() before the exec of a supervisor, which
// begins with inherit(); get() in both.
//
// Invariant: after a module is complete, only its flags and those of its functions change, to true.
class Table {
 public:
  struct Function {
    std::uint64_t offset;  // in the file; ascending within a module
    std::uint64_t size;
    std::size_t source, name;  // for text_at()
    char first_byte;
    std::atomic<bool> has_run;
  };
  struct Module {
    std::uint64_t version;  // a hash of the file's inode and time
    std::uint64_t content;  // a hash of its bytes
    std::size_t name, first, count;
    std::atomic<bool> is_complete;
    std::atomic<bool> is_listed;
    std::atomic<bool> lacks_breakpoints;  // in some process
  };

  static void create();
  // Like descriptors::close_from(), but keeps the table for inherit(). REQUIRES: first <= 4.
  static void hand_over(int first);
  static void inherit();
  // Null without a table.
  static Table* get();

  std::span<Module> modules();
  std::span<Function> functions_of(const Module& module);
  const char* text_at(std::size_t place) const { return &texts_[place]; }
  // The caller fills the functions in, and sets `is_complete`. Null if there is no room.
  Module* add_module(std::size_t functions);
  // Returns its place. Without room, that is the place of an empty text.
  std::size_t add_text(std::string_view text);
  bool is_full() const;

 private:
  // All zero at first. Pages take memory only when they are used.
  std::atomic<std::size_t> module_count_, function_count_, text_bytes_;
  std::array<Module, 1 << 12> modules_;
  std::array<Function, 1 << 21> functions_;
  std::array<char, 1 << 27> texts_;
};

}  // namespace plumbline::coverage
