#include "real/plumbd/stores/etcd/go_flags.h"

#include <algorithm>
#include <map>

#include "real/plumbd/log_flags.h"
#include "real/plumbd/stores/etcd/etcd_option.h"
#include "real/plumbd/tls_flags.h"

namespace plumbline::process {

GoArguments::GoArguments(CLI::App& command, const std::vector<std::string>& given) {
  std::map<std::string, const CLI::Option*> options;
  for (CLI::Option* option : command.get_options()) {
    const std::string& group = option->get_group();
    if (group != kEtcdOptions && group != kTlsGroup && group != kLogGroup) continue;
    if (option->get_expected_max() == 1) option->take_last();
    for (const std::string& name : option->get_lnames()) options["--" + name] = option;
  }
  const bool is_command = given.size() > 1 && given[1] == command.get_name();
  for (std::string word : given) {
    if (is_command && options.contains("-" + word.substr(0, word.find('=')))) word.insert(0, "-");
    const auto option = options.find(word.substr(0, word.find('=')));
    const bool is_empty = is_command && option != options.end() && word == option->first + "=";
    words_.push_back(is_empty ? option->first : word);
    if (is_empty) words_.emplace_back();
  }
  for (std::string& word : words_) pointers_.push_back(word.data());
}

}  // namespace plumbline::process
