#pragma once

// The kernel rewrites a control register at each switch between two threads that differ in whether
// rdtsc or cpuid traps. In a virtual machine that is a quarter to a half of the cost of a stop. So
// the supervisor traps both, like its programs, and a handler carries out its own few.
namespace plumbline::supervisor {

// A child of fork inherits the setting. The trap of rdtsc even outlasts an exec, but its handler
// does not. While the traps are on, each read of a precise clock costs a signal.
void set_own_traps(bool are_on);

}  // namespace plumbline::supervisor
