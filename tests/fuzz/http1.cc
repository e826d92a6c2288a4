// Whatever a client sends, the requests that a server reads do not depend on how the bytes were
// cut, and they keep the limits.

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

#include "network/http1/request_reader.h"

namespace plumbline::http1 {
namespace {

constexpr SizeLimits kLimits{.head_bytes = 200, .body_bytes = 500};

void require(bool holds, const std::string& what) {
  if (holds) return;
  std::fprintf(stderr, "does not hold: %s\n", what.c_str());
  std::abort();
}

std::string requests_of(BytesView bytes, std::size_t piece) {
  RequestReader reader(kLimits);
  std::string text;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size()))) {
    reader.receive(bytes.substr(0, piece));
    while (std::optional<Request> request = reader.next()) {
      require(request->body.size() <= kLimits.body_bytes, "no body is too long");
      require(request->path.starts_with('/') || request->path == "*", "a path is absolute");
      text += request->method + " " + request->path + "?" + request->query + "\n";
      for (const auto& [name, value] : request->headers) text += name + ": " + value + "\n";
      text += request->body + (request->keep_alive ? "\n" : "\nthe last\n");
    }
  }
  return text + "status " + std::to_string(reader.error());
}

}  // namespace
}  // namespace plumbline::http1

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline::http1;
  const std::string input(reinterpret_cast<const char*>(data), size);
  const std::string whole = requests_of(input, SIZE_MAX);
  const std::string single = requests_of(input, 1);
  require(single == whole,
          "these requests are the same:\n" + whole + "\nand one by one:\n" + single);
  return 0;
}
