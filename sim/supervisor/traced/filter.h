#pragma once

#include <string>

namespace plumbline::programs::supervisor {

// Makes each system call of this process and its descendants stop for the tracer, except for those
// that neither block nor depend on chance. Returns false if the kernel forbids that.
bool install_filter(bool is_on_host = false);

bool is_harmless(long number);
std::string name_of_call(long number);

}  // namespace plumbline::programs::supervisor
