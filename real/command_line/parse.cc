#include "real/command_line/parse.h"

namespace plumbline {

std::optional<CLI::ParseError> parse_arguments(CLI::App& app, int argc, const char* const* argv) {
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) app.exit(error);
    return error;
  }
  return std::nullopt;
}

}  // namespace plumbline
