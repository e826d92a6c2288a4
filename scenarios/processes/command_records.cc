#include "scenarios/processes/command_records.h"

#include <filesystem>

namespace plumbline::harness {

std::vector<std::string> CommandRecords::variables_for(const std::string& log, TrueTime now) {
  std::string name = std::filesystem::path(log).filename();
  if (name.ends_with(".log")) name = std::filesystem::path(name).stem();
  if (!folders_.contains(name)) {
    auto folder = records::RecordFolder::create(parent_);
    if (!folder) {
      status_ = folder.error();
      return {};
    }
    if (!parent_.empty()) (*folder)->open_to_all_users();
    folders_[name] = std::move(*folder);
  }
  records::RecordFolder& folder = *folders_.at(name);
  for (const std::string& record : folder.take_new()) tally_.take(name, record, now);
  return records::variables_for_records(folder.path());
}

void CommandRecords::follow(TrueTime now) {
  for (const auto& [name, folder] : folders_) {
    for (const std::string& record : folder->take_new()) tally_.take(name, record, now);
  }
}

Status CommandRecords::finish(TrueTime now) {
  for (const auto& [name, folder] : std::exchange(folders_, {})) {
    for (const std::string& record : folder->read_all()) tally_.take(name, record, now);
  }
  return status_;
}

}  // namespace plumbline::harness
