#pragma once

#include <string>

#include "sim/linux/supervisor/call_table.h"

// The seccomp filter. Invariant: a call that stops is one that Treatment::lets_pass() rejects, or a
// watched one, unless nothing passes. dispatch.cc asserts that.
namespace plumbline::supervisor {

// Which calls go to the kernel without a stop.
enum class Passing { kOfNode, kOfHost, kOfHostWithLateFiles, kOfHostWithMemoryLimit, kNothing };

// A *watched* call passes, but Tracee has to see it first: a fork, or a sigaction for SIGCHLD or
// SIGTRAP. With late files, so is an mmap of a file, and an lseek that looks for holes. With a
// limit of memory, so is each call that maps or releases memory. Its stop is no event of the run.
// It takes no simulated time, and no other thread runs.
bool is_watched(const Call& call);
bool is_memory_call(long number);

// The filter's code, in classic BPF, or nothing if it cannot be built. That takes a millisecond, so
// a process does it once, and its forks inherit the result.
const std::string& filter_code(Passing passing);
// Makes each system call of this process and its descendants that does not pass stop for the
// tracer. Returns false if the kernel forbids that.
bool install_filter(const std::string& code);

}  // namespace plumbline::supervisor
