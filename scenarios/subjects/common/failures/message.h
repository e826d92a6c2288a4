#pragma once

#include <string>
#include <string_view>

// The message with which a command has failed, without what differs from seed to seed.
namespace plumbline::programs {

// "the-balance-of-is-not" for `12:00:01 [c3] the balance of "bob" is 17, not 20`. It leaves out
// words with digits, paths, dates, units, single words in quotes, and text in square brackets.
std::string words_of_message(std::string_view line);

// Why a command has ended with this status: the words of the exception with which its log
// ends. Otherwise they are of its last line, and of an error just before that. Never empty.
std::string reason_of(int status, std::string_view log);

// The words of the failed assert() or the uncaught exception of C++ at the end of the log, if any.
std::string abort_message_in(std::string_view log);

}  // namespace plumbline::programs
