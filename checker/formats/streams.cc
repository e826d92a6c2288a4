#include "checker/formats/streams.h"

#include <string_view>
#include <utility>
#include <vector>

#include "checker/formats/byte_source.h"
#include "checker/formats/edn.h"
#include "checker/formats/jepsen.h"
#include "checker/formats/jepsen_nemesis.h"
#include "checker/formats/json.h"

namespace plumbline::checker {
namespace {

// Entries in EDN or JSON, bare or within one list.
template <typename Reader>
class Entries {
 public:
  Entries(std::istream& in, const Params& params, const TakeOperation& take)
      : source_(in), reader_(source_), jepsen_(params, take) {}

  Status read(const std::string& file, std::string_view openers, bool commas, Meta& meta) {
    const int first = reader_.significant();
    const bool listed = first != ByteSource::kEnd &&
                        openers.find(static_cast<char>(first)) != std::string_view::npos;
    if (listed) {
      source_.take();
      read_list(first == '(' ? ')' : ']', commas);
    } else {
      while (!source_.failed() && reader_.significant() != ByteSource::kEnd) read_entry();
    }
    if (!source_.failed() && reader_.significant() != ByteSource::kEnd) {
      source_.fail("data after the end of the history");
    }
    if (!source_.failed()) {
      if (auto fault = jepsen_.end()) source_.fail_at(jepsen_.line(), std::move(*fault));
    }
    if (source_.failed()) return source_.problem(file);
    meta.completions_only = jepsen_.completions_only();
    meta.faults = std::move(faults_);
    return Done{};
  }

 private:
  void read_list(char close, bool commas) {
    for (bool first = true; !source_.failed(); first = false) {
      const int c = reader_.significant();
      if (c == close) break;
      if (c == ByteSource::kEnd) {
        return source_.fail_truncated(std::string("'") + close + "' is missing");
      }
      if (commas && !first) {
        if (c != ',') return source_.fail_unexpected(c, "where ',' or ']' is expected");
        source_.take();
      }
      read_entry();
    }
    source_.take();
  }

  void read_entry() {
    JepsenEntry entry;
    reader_.significant();
    source_.begin_element();
    reader_.entry(entry);
    source_.end_element();
    if (source_.failed()) return;
    if (entry.is_nemesis()) note_nemesis(entry, faults_);
    if (auto fault = jepsen_.entry(entry)) source_.fail_at(jepsen_.line(), std::move(*fault));
  }

  ByteSource source_;
  Reader reader_;
  Jepsen jepsen_;
  std::vector<RecordedFault> faults_;
};

}  // namespace

Status read_jepsen_edn(std::istream& in, const std::string& file, const Params& params,
                       const TakeOperation& take, Meta& meta) {
  return Entries<EdnReader>(in, params, take).read(file, "[(", false, meta);
}

Status read_jepsen_json(std::istream& in, const std::string& file, const Params& params,
                        const TakeOperation& take, Meta& meta) {
  return Entries<JsonReader>(in, params, take).read(file, "[", true, meta);
}

}  // namespace plumbline::checker
