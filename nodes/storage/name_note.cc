#include "nodes/storage/name_note.h"

#include "nodes/fiber/fiber.h"
#include "nodes/world/files.h"

namespace plumbline::storage {

Status NameNote::read() {
  const auto names = disk_.list(Yield::never(), parent_of(prefix_));
  if (!names) return names.error();
  const std::string start = prefix_.substr(prefix_.rfind('/') + 1);
  for (const std::string& name : *names) {
    if (name.starts_with(start)) text_ = name.substr(start.size());
  }
  return {};
}

Status NameNote::write(std::string text) {
  Status done;
  if (text == text_) {
    if (is_durable_) return {};
  } else if (text.empty()) {
    done = disk_.remove(Yield::never(), prefix_ + text_);
  } else if (!text_.empty()) {
    done = disk_.rename(Yield::never(), prefix_ + text_, prefix_ + text);
  } else if (auto made = disk_.open(Yield::never(), prefix_ + text, OpenMode::kCreate); !made) {
    done = made.error();
  }
  if (!done) return done;
  text_ = std::move(text);
  done = disk_.sync_directory(Yield::never(), parent_of(prefix_));
  is_durable_ = done.ok();
  return done;
}

}  // namespace plumbline::storage
