#include "checker/formats/input_buffer.h"

#include <cwchar>
#include <ios>
#include <locale>

namespace plumbline::checker {
namespace {

constexpr std::size_t kReadBytes = std::size_t{256} << 10;

}  // namespace

std::string_view InputBuffer::beginning() {
  if (gptr() == egptr() && !in_.bad()) {
    try {
      underflow();
    } catch (const std::ios_base::failure&) {
      return {};  // The reader meets it again and says so.
    }
  }
  return {gptr(), static_cast<std::size_t>(egptr() - gptr())};
}

InputBuffer::int_type InputBuffer::underflow() {
  if (gptr() != egptr()) return traits_type::to_int_type(*gptr());
  do {
    chunk_.resize(kReadBytes);
    in_.read(chunk_.data(), static_cast<std::streamsize>(chunk_.size()));
    if (in_.bad()) throw std::ios_base::failure("cannot be read");
    chunk_.resize(static_cast<std::size_t>(in_.gcount()));
    if (chunk_.empty()) return traits_type::eof();
    bytes_ += chunk_.size();
    if (progress_) progress_(bytes_);
    if (encoding_ == Encoding::kUnknown) detect_encoding();
    if (encoding_ != Encoding::kUtf8) decode_utf16();
  } while (chunk_.empty());
  setg(chunk_.data(), chunk_.data(), chunk_.data() + chunk_.size());
  return traits_type::to_int_type(*gptr());
}

// Without a mark, the zero in the first character, which is never beyond ASCII, shows UTF-16.
void InputBuffer::detect_encoding() {
  using namespace std::string_view_literals;
  const std::string_view text = chunk_;
  const bool units = text.size() >= 2;
  encoding_ = Encoding::kUtf8;
  if (text.starts_with("\xff\xfe"sv) || (units && text[0] != 0 && text[1] == 0)) {
    encoding_ = Encoding::kUtf16Little;
  } else if (text.starts_with("\xfe\xff"sv) || (units && text[0] == 0 && text[1] != 0)) {
    encoding_ = Encoding::kUtf16Big;
  }
  if (text.starts_with("\xef\xbb\xbf"sv)) chunk_.erase(0, 3);
  if (text.starts_with("\xff\xfe"sv) || text.starts_with("\xfe\xff"sv)) chunk_.erase(0, 2);
}

void InputBuffer::decode_utf16() {
  undecoded_ += chunk_;
  const std::size_t high = encoding_ == Encoding::kUtf16Little ? 1 : 0;
  std::u16string units(undecoded_.size() / 2, u'\0');
  for (std::size_t i = 0; i < units.size() * 2; ++i)
    units[i / 2] |= static_cast<unsigned char>(undecoded_[i]) << (i % 2 == high ? 8 : 0);
  std::u8string text(units.size() * 3, u8'\0');
  std::mbstate_t state{};
  const char16_t* read = nullptr;
  char8_t* written = nullptr;
  const auto result =
      std::use_facet<std::codecvt<char16_t, char8_t, std::mbstate_t>>(std::locale::classic())
          .out(state, units.data(), units.data() + units.size(), read, text.data(),
               text.data() + text.size(), written);
  if (result == std::codecvt_base::error) in_.setstate(std::ios::badbit);
  chunk_.assign(text.data(), written);
  undecoded_.erase(0, static_cast<std::size_t>(read - units.data()) * 2);
}

}  // namespace plumbline::checker
