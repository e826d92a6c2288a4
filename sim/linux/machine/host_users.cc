#include "sim/linux/machine/host_users.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <vector>

#include "nodes/base/parse_number.h"

namespace plumbline::supervisor {
namespace {

// A line of either file. The C library would load the modules of the image to read them.
struct Account {
  std::string name;
  unsigned id;
  std::string related;  // the group of a user, or the members of a group
  std::string home;
};

std::vector<Account> read_accounts(const char* path) {
  std::vector<Account> accounts;
  if (std::error_code missing; !std::filesystem::is_regular_file(path, missing)) return accounts;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    std::istringstream rest(line);
    std::string fields[6];
    for (std::string& field : fields) std::getline(rest, field, ':');
    if (const auto id = parse_number<unsigned>(fields[2]))
      accounts.push_back({fields[0], *id, fields[3], fields[5]});
  }
  return accounts;
}

Account find_account(const char* path, const std::string& name) {
  const auto number = parse_number<unsigned>(name);
  for (const Account& account : read_accounts(path)) {
    if (number ? account.id == number : account.name == name) return account;
  }
  if (number) return {"", *number, "", ""};
  throw Stopped{"cannot-start", "cannot start a command as " + name + ": the host's " + path +
                                    " has no such name; add it, or use a number"};
}

}  // namespace

HostUser find_host_user(const std::string& user, const std::vector<std::string>& further_groups) {
  const std::size_t colon = std::min(user.find(':'), user.size());
  const Account account = find_account("/etc/passwd", colon == 0 ? "0" : user.substr(0, colon));
  const bool names_group = colon + 1 < user.size();
  const unsigned group = names_group ? find_account("/etc/group", user.substr(colon + 1)).id
                                     : parse_number<unsigned>(account.related).value_or(0);
  ThreadSettings settings{.user = {account.id, account.id, account.id},
                          .group = {group, group, group},
                          .groups = {group}};
  for (const Account& other : read_accounts("/etc/group")) {
    const bool is_member = ("," + other.related + ",").find("," + account.name + ",") != user.npos;
    if (is_member && !names_group && !account.name.empty() && other.id != group)
      settings.groups.push_back(other.id);
  }
  for (const std::string& name : further_groups) {
    const unsigned id = find_account("/etc/group", name).id;
    if (!std::ranges::contains(settings.groups, id)) settings.groups.push_back(id);
  }
  return {settings, account.home.empty() ? "/" : account.home};
}

}  // namespace plumbline::supervisor
