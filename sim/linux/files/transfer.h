#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {

struct Buffer {  // an iovec in the program's memory
  Word address;
  Word size;
};

// Any of the calls that read or write.
struct Transfer {
  Call call;
  bool is_write;
  OpenFile file;
  std::vector<Buffer> buffers = {};
  std::optional<Word> flags = {};  // of the calls for sockets
};

Transfer transfer_of(const Program& program, const Thread& thread, const Call& call, bool is_write);
Word size_of(const Transfer& transfer);
// The bits that are set in the address or the size of any buffer.
Word alignment_of(const std::vector<Buffer>& buffers);
std::vector<Buffer> load_buffers(const Thread& thread, Word address, Word count);
// Up to `size_max` bytes of its buffers, after the first `skip`.
std::string gather(const Thread& thread, const Transfer& transfer, Word skip, Word size_max);
// Fills its buffers, and returns the number of bytes that fit.
Word scatter(const Thread& thread, const Transfer& transfer, std::string_view bytes);

}  // namespace plumbline::supervisor
