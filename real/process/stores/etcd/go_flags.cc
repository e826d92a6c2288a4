#include "real/process/stores/etcd/go_flags.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>

#include "real/process/log_flags.h"
#include "real/process/stores/etcd/etcd_option.h"
#include "real/process/tls_flags.h"

namespace plumbline::process {

std::optional<Duration> parse_go_duration(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789.";
  constexpr double kNanosecondsMax = 100 * 365 * 24 * 3600e9;
  const std::map<std::string_view, double> units = {{"ns", 1},    {"us", 1e3}, {"\xc2\xb5s", 1e3},
                                                    {"ms", 1e6},  {"s", 1e9},  {"m", 60e9},
                                                    {"h", 3600e9}};
  if (text == "0") return Duration{};
  double sum = 0;
  do {
    const std::string_view digits = text.substr(0, text.find_first_not_of(kDigits));
    text.remove_prefix(digits.size());
    const auto unit = units.find(text.substr(0, text.find_first_of(kDigits)));
    double number = 0;
    const char* const end = digits.data() + digits.size();
    const auto parsed = std::from_chars(digits.data(), end, number);
    if (parsed.ec != std::errc() || parsed.ptr != end || unit == units.end()) return std::nullopt;
    text.remove_prefix(unit->first.size());
    sum += number * unit->second;
  } while (!text.empty());
  return sum <= kNanosecondsMax ? std::optional(Duration{std::llround(sum)}) : std::nullopt;
}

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
