#include "network/http1/body_reader.h"

#include <algorithm>
#include <charconv>

#include "network/http1/head_parser.h"

namespace plumbline::http1 {
namespace {

constexpr BytesView kLineEnd = "\r\n";

}  // namespace

BodyReader::BodyReader(const SizeLimits& limits, std::optional<std::uint64_t> length)
    : limits_(limits), chunked_(!length) {
  if (length) expect_data(*length);
  if (length == 0U) part_ = Part::kEnd;
}

void BodyReader::read(BytesView& bytes) {
  while (error_ == 0 && !complete() && read_part(bytes)) continue;
}

bool BodyReader::read_part(BytesView& bytes) {
  switch (part_) {
    case Part::kSize: return read_size(bytes);
    case Part::kData: return read_data(bytes);
    case Part::kDataEnd: return read_data_end(bytes);
    case Part::kTrailers: return read_trailer(bytes);
    case Part::kEnd: break;
  }
  return false;
}

// In hexadecimal digits. Extensions follow after a semicolon; this server knows none.
bool BodyReader::read_size(BytesView& bytes) {
  const std::optional<BytesView> line = read_line(bytes, limits_.head_bytes);
  if (!line) return false;
  std::uint64_t size = 0;
  const char* const end = line->data() + line->size();
  const auto [digits_end, problem] = std::from_chars(line->data(), end, size, 16);
  if (problem == std::errc::result_out_of_range) return fail(413);
  const bool has_extensions = without_spaces({digits_end, end}).starts_with(';');
  if (problem != std::errc() || (digits_end != end && !has_extensions)) return fail(400);
  if (size != 0) return expect_data(size);
  part_ = Part::kTrailers;
  return true;
}

bool BodyReader::expect_data(std::uint64_t size) {
  if (size > limits_.body_bytes - body_.size()) return fail(413);
  missing_ = size;
  part_ = Part::kData;
  return true;
}

bool BodyReader::read_data(BytesView& bytes) {
  const std::size_t size = std::min<std::uint64_t>(missing_, bytes.size());
  body_.append(bytes.substr(0, size));
  bytes.remove_prefix(size);
  missing_ -= size;
  if (missing_ != 0) return false;
  part_ = chunked_ ? Part::kDataEnd : Part::kEnd;
  return true;
}

bool BodyReader::read_data_end(BytesView& bytes) {
  if (!kLineEnd.starts_with(bytes.substr(0, kLineEnd.size()))) return fail(400);
  if (bytes.size() < kLineEnd.size()) return false;
  bytes.remove_prefix(kLineEnd.size());
  part_ = Part::kSize;
  return true;
}

// No request needs trailers, so they are left out.
bool BodyReader::read_trailer(BytesView& bytes) {
  const std::optional<BytesView> line = read_line(bytes, limits_.head_bytes - trailers_bytes_);
  if (!line) return false;
  trailers_bytes_ += line->size() + kLineEnd.size();
  if (line->empty()) part_ = Part::kEnd;
  Headers ignored;
  return !parse_headers(*line, ignored) || fail(400);
}

std::optional<BytesView> BodyReader::read_line(BytesView& bytes, std::size_t most) {
  const std::size_t size = bytes.substr(0, most).find('\n');
  if (size == BytesView::npos) {
    if (bytes.size() >= most) fail(431);
    return std::nullopt;
  }
  const BytesView line = take_line(bytes);
  // A proxy may disagree on whether a single CR or LF ends a line, and so see other requests.
  if (line.size() == size || has_control(line)) {
    fail(400);
    return std::nullopt;
  }
  return line;
}

bool BodyReader::fail(int status) {
  error_ = status;
  return false;
}

}  // namespace plumbline::http1
