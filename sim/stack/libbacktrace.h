#pragma once

// The functions of libbacktrace that we use. Its own header is in a folder of GCC that clang does
// not search, and the copy inside libstdc++ has no header and other symbols (CMakeLists.txt).

#include <cstdint>

#define PLUMB_BACKTRACE_SYMBOL(NAME) __asm__(PLUMBLINE_BACKTRACE_PREFIX NAME)

namespace plumbline::sim::libbacktrace {

struct State;
using OnError = void (*)(void* data, const char* message, int number);
using OnLine = int (*)(void* data, std::uintptr_t address, const char* file, int line,
                       const char* symbol);
using OnSymbol = void (*)(void* data, std::uintptr_t address, const char* symbol,
                          std::uintptr_t begin, std::uintptr_t size);

State* create_state(const char* program, int is_threaded, OnError on_error, void* data)
    PLUMB_BACKTRACE_SYMBOL("create_state");
int pcinfo(State* state, std::uintptr_t address, OnLine on_line, OnError on_error, void* data)
    PLUMB_BACKTRACE_SYMBOL("pcinfo");
int syminfo(State* state, std::uintptr_t address, OnSymbol on_symbol, OnError on_error, void* data)
    PLUMB_BACKTRACE_SYMBOL("syminfo");

}  // namespace plumbline::sim::libbacktrace
