#pragma once

#include "sim/linux/supervisor/call_table.h"

// The seccomp filter. Invariant: a call that stops is one that Treatment::lets_pass() rejects,
// unless nothing passes. dispatch.cc asserts that.
namespace plumbline::supervisor {

// Which calls go to the kernel without a stop.
enum class Passing { kOfNode, kOfHost, kNothing };

// Makes each other system call of this process and its descendants stop for the tracer. Returns
// false if the kernel forbids that.
bool install_filter(Passing passing);

}  // namespace plumbline::supervisor
