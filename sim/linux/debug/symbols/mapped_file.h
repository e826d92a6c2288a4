#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace plumbline::symbols {

// A private copy of a file, to which libelf may write. Its bytes are empty if it cannot be read.
// Keep it only briefly: a simulated disk frees a removed file after its last mapping has gone.
class MappedFile {
 public:
  explicit MappedFile(const std::string& path);

  std::string_view bytes() const { return {memory_.get(), memory_.get_deleter().size}; }

 private:
  struct Unmap {
    std::size_t size;
    void operator()(char* memory) const;
  };

  std::unique_ptr<char, Unmap> memory_{nullptr, Unmap{0}};
};

}  // namespace plumbline::symbols
