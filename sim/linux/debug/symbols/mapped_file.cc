#include "sim/linux/debug/symbols/mapped_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace plumbline::symbols {

MappedFile::MappedFile(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const auto size = static_cast<std::size_t>(::lseek(file, 0, SEEK_END));
  void* const memory = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE, file, 0);
  ::close(file);
  if (memory != MAP_FAILED) memory_ = {static_cast<char*>(memory), Unmap{size}};
}

void MappedFile::Unmap::operator()(char* memory) const { ::munmap(memory, size); }

}  // namespace plumbline::symbols
