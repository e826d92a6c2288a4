#pragma once

// Recognises the code of allocators: the shared libraries, other than libc, that define malloc.
// These functions allocate nothing, since an allocator may be their caller.
namespace plumbline::sim {

bool is_in_allocator(const void* address);
// Unwinds the stack, and is therefore much slower.
bool has_allocator_on_stack();

}  // namespace plumbline::sim
