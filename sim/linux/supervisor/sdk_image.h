#pragma once

#include <string>

namespace plumbline::supervisor {

// One ELF file, which needs no other. As a library it is libvoidstar.so, and as a program it is
// $ANTITHESIS_STOP_FAULTS. Both write to kRecordsPath.
std::string sdk_image();

}  // namespace plumbline::supervisor
