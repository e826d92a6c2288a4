// The end of the manual's page is made from etcd_settings(). PLUMBLINE_REWRITE=1 makes it again.
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>

#include "real/plumbd/stores/etcd/etcd_settings.h"

namespace plumbline::process {
namespace {

std::string heading_of(const EtcdSetting& setting) {
  if (setting.works()) return "## Settings that work\n\n| subject";
  return setting.use == EtcdSetting::Use::kIgnored ? "## Settings without effect\n\n| reason"
                                                   : "## Refused settings\n\n| reason";
}

std::string entry_of(const EtcdSetting& setting) {
  const bool is_gate = setting.type == EtcdSetting::Type::kGate;
  std::string text = (is_gate ? "`" : "`--") + std::string(setting.name) + "`";
  if (setting.was_experimental) text += "¹";
  if (!setting.harmless.empty()) text.append(" (unless `").append(setting.harmless).append("`)");
  return text;
}

std::string make_lists() {
  std::string text;
  const EtcdSetting* last = nullptr;
  for (const EtcdSetting& setting : etcd_settings()) {
    if (last == nullptr || heading_of(*last) != heading_of(setting))
      text +=
          (last == nullptr ? "" : " |\n\n") + heading_of(setting) + " | settings |\n| --- | ---";
    const bool is_in_row = last != nullptr && last->reason == setting.reason;
    text += (is_in_row ? ", " : " |\n| " + std::string(setting.reason) + " | ") + entry_of(setting);
    last = &setting;
  }
  return text + " |\n";
}

TEST(SettingsPage, ListsTheTable) {
  constexpr char kPage[] = "docs/operating/etcd.md";
  std::ifstream file(kPage);
  const std::string page(std::istreambuf_iterator<char>(file), {});
  const std::string due = page.substr(0, page.find("## Settings that work")) + make_lists();
  if (std::getenv("PLUMBLINE_REWRITE") != nullptr) {
    std::ofstream(kPage) << due;
    return;
  }
  EXPECT_EQ(page, due);
}

}  // namespace
}  // namespace plumbline::process
