#pragma once

namespace plumbline::fiber {

// Calls `body` in a frame that the unwinder takes for the outermost one. An exception that `body`
// does not catch then ends the program where it was thrown, with its stack and all objects intact.
// `noexcept` would allow the compiler to unwind the stack first.
template <class Body>
[[gnu::noinline]] void call_at_stack_bottom(const Body& body) {
  // The call is indirect, so that no handler of `body` is inlined into this frame.
  void (*volatile call)(const Body&) = [](const Body& called) { called(); };
#if defined(__GCC_HAVE_DWARF2_CFI_ASM) && defined(__x86_64__)
  asm volatile(".cfi_undefined rip" ::: "memory");
#elif defined(__GCC_HAVE_DWARF2_CFI_ASM) && defined(__aarch64__)
  asm volatile(".cfi_undefined x30" ::: "memory");
#endif
  call(body);
  asm volatile("" ::: "memory");  // prevents a tail call
}

}  // namespace plumbline::fiber
