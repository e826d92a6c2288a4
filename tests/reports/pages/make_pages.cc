// Writes pages of judged histories and of runs into a folder, for the tests in a browser.

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

#include "reports/run/check_page.h"
#include "reports/run/run_page.h"
#include "tests/reports/check_fixture.h"
#include "tests/reports/diagram_fixture.h"

namespace {

using plumbline::reports::check_page;
using plumbline::reports::testing::Judged;

bool write_page(const std::filesystem::path& folder, const std::string& name,
                const std::string& html) {
  std::ofstream file(folder / (name + ".html"), std::ios::binary | std::ios::trunc);
  file << html << std::flush;
  if (!file) std::fprintf(stderr, "cannot write %s.html\n", name.c_str());
  return static_cast<bool>(file);
}

bool write_page(const std::filesystem::path& folder, const std::string& name,
                const Judged& judged) {
  return write_page(folder, name, check_page(judged.result, judged.history, judged.file));
}

bool write_run_pages(const std::filesystem::path& folder) {
  using plumbline::reports::run_page;
  using plumbline::reports::testing::late_message_run;
  plumbline::reports::RunFiles real = late_message_run();
  real.trace = {};
  real.trace_hash = "0000000000000000";
  real.why.reset();
  plumbline::reports::RunFiles pass = late_message_run();
  pass.verdict = plumbline::reports::SeedVerdict::kPass;
  pass.at_ns = 0;
  pass.why.reset();
  return write_page(folder, "late", run_page(late_message_run())) &&
         write_page(folder, "pass", run_page(pass)) &&
         write_page(folder, "markup", run_page(late_message_run("</script><img src=x>"))) &&
         write_page(folder, "long", run_page(late_message_run("append", 20'000))) &&
         write_page(folder, "cut",
                    run_page(late_message_run("append", 500), {.bytes_max = 8'000})) &&
         write_page(folder, "real", run_page(real)) &&
         write_page(folder, "empty", run_page(plumbline::reports::RunFiles()));
}

}  // namespace

int main(int argc, char** argv) {
  namespace testing = plumbline::reports::testing;
  const bool of_runs = argc == 3 && std::string(argv[2]) == "runs";
  if (argc != 2 && !of_runs) {
    std::fprintf(stderr, "usage: make_check_pages FOLDER [runs]\n");
    return 2;
  }
  const std::filesystem::path folder = argv[1];
  std::filesystem::create_directories(folder);
  if (of_runs) return write_run_pages(folder) ? 0 : 1;
  const bool written = write_page(folder, "stale", testing::judged_stale_read()) &&
                       write_page(folder, "unknown", testing::judged_undecided()) &&
                       write_page(folder, "valid", testing::judged_valid()) &&
                       write_page(folder, "many", testing::judged_many_findings(300)) &&
                       write_page(folder, "large", testing::judged_large(1'000'000));
  return written ? 0 : 1;
}
