#pragma once

#include <string>
#include <vector>

#include "nodes/service/directory/start.h"
#include "nodes/service/salvage/survey.h"

namespace plumbline::salvage {

// What `plumbd inspect` prints (docs/operating/disks.md).
class Report {
 public:
  explicit Report(const directory::Contents& contents);

  void add(const Survey& survey);
  void add_line(const std::string& name, const std::string& value);
  void add_damage(const std::string& what) { damages_.push_back(what); }

  std::string text() const;

 private:
  void add_group(const GroupSurvey& group, bool knows_end);

  std::string lines_;
  std::vector<std::string> damages_;
};

}  // namespace plumbline::salvage
