#pragma once

#include <string>
#include <vector>

namespace plumbline::ctl {

// Columns that are as wide as their widest cell. The first row has the titles.
std::string table(const std::vector<std::vector<std::string>>& rows);

}  // namespace plumbline::ctl
