#pragma once

#include <string>

#include "sim/linux/debug/frames/frames.h"

// "flush,main+update,add": the first own functions of the threads that are most to blame. It does
// not depend on the order or the number of threads, nor on lines. It is empty without such frames.
namespace plumbline::frames {

// For a program of which nothing makes progress, so that any wait may be the cause.
std::string fingerprint_of_hang(const Stacks& stacks);
// For servers that run, but do not serve. Their sleeps and waits for input differ between seeds,
// so only threads that compute or wait for another thread count.
std::string fingerprint_of_stall(const Stacks& stacks);

}  // namespace plumbline::frames
