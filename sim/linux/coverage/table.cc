#include "sim/linux/coverage/table.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "sim/linux/descriptors/close_from.h"
#include "sim/linux/descriptors/descriptor.h"

namespace plumbline::coverage {
namespace {

constexpr int kInherited = 4;

int& own_file() {
  static int file = -1;
  return file;
}

}  // namespace

void Table::create() {
  rlimit size{};  // beyond it, ftruncate would end the process
  if (::getrlimit(RLIMIT_FSIZE, &size) != 0 || size.rlim_cur < sizeof(Table)) return;
  const Descriptor file(::memfd_create("functions", MFD_CLOEXEC));
  if (::ftruncate(file.get(), sizeof(Table)) == 0)
    own_file() = ::fcntl(file.get(), F_DUPFD_CLOEXEC, kInherited + 1);
}

void Table::hand_over(int first) {
  if (::dup2(own_file(), kInherited) < 0) return descriptors::close_from(first);
  while (first < kInherited) ::close(first++);
  descriptors::close_from(kInherited + 1);
}

void Table::inherit() {
  if (struct stat file{}; ::fstat(kInherited, &file) != 0 || file.st_size != sizeof(Table)) return;
  own_file() = kInherited;
  get();
  ::close(std::exchange(own_file(), -1));
}

// Not before it is needed, because the address space of a seed is limited.
Table* Table::get() {
  static void* memory = MAP_FAILED;
  if (memory == MAP_FAILED && own_file() >= 0)
    memory = ::mmap(nullptr, sizeof(Table), PROT_READ | PROT_WRITE, MAP_SHARED, own_file(), 0);
  return memory != MAP_FAILED ? static_cast<Table*>(memory) : nullptr;
}

std::span<Table::Module> Table::modules() {
  return std::span(modules_).first(std::min(module_count_.load(), modules_.size()));
}

std::span<Table::Function> Table::functions_of(const Module& module) {
  return std::span(functions_).subspan(module.first, module.count);
}

Table::Module* Table::add_module(std::size_t functions) {
  const std::size_t first = function_count_.fetch_add(functions);
  const std::size_t index = module_count_++;
  if (is_full()) return nullptr;
  modules_[index].first = first;
  modules_[index].count = functions;
  return &modules_[index];
}

std::size_t Table::add_text(std::string_view text) {
  const std::size_t place = text_bytes_.fetch_add(text.size() + 1);
  if (place + text.size() >= texts_.size()) return texts_.size() - 1;
  text.copy(&texts_[place], text.size());
  return place;
}

bool Table::is_full() const {
  return module_count_ > modules_.size() || function_count_ > functions_.size() ||
         text_bytes_ > texts_.size();
}

}  // namespace plumbline::coverage
