#pragma once

#include <string>

#include "sim/linux/files/mirror.h"

// An overlay without privileges cannot rename a folder of its lower layer. That is right for the
// root of an image, but Docker's volumes and bind mounts are no overlays.
//
// So the first rename of such a folder replaces it by an equal one in the upper layer. A start
// then copies nothing, and a rename only the files that it moves.
//
// Invariants
//  1. The disk has each file of the folder durably before the rename, which is then like any other.
//  2. Each file stays the same open file, and each folder keeps its record.
namespace plumbline::supervisor {

// Before a rename of the path `given`. Returns true if the folder has been replaced; the thread
// then makes its call again. Throws Stopped.
bool make_movable(Mirror& mirror, Thread& thread, const std::string& given);

}  // namespace plumbline::supervisor
