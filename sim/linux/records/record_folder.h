#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "sim/linux/records/record_splitter.h"

namespace plumbline::records {

// The files of $ANTITHESIS_OUTPUT_DIR that have records.
inline constexpr std::array kRecordFiles = {"sdk.jsonl", "sdk.json"};

// The variables that lead a program to this folder.
std::vector<std::string> variables_for_records(const std::string& folder);

// A new folder for the records of a program that is not traced. It ends with this object.
//
// Invariant: it changes no file, because the program may write at any time. A record may therefore
// be returned again, after the program has rewritten its file.
class RecordFolder {
 public:
  // An empty `parent` is the folder for temporary files. Errors: kIo.
  static Result<std::unique_ptr<RecordFolder>> create(const std::string& parent = {});
  RecordFolder(const RecordFolder&) = delete;
  RecordFolder& operator=(const RecordFolder&) = delete;
  ~RecordFolder();

  const std::string& path() const { return path_; }
  // For a program that changes its user.
  void open_to_all_users() const;
  // The records that are new since the last call.
  std::vector<std::string> take_new();
  // All that the files have now, with an unfinished last one. Processes that share a file can write
  // before the place up to which take_new() has read.
  std::vector<std::string> read_all() const;

 private:
  struct Place {
    std::uint64_t offset = 0;
    std::string last_bytes = {};  // before the offset; if they change, the file was rewritten
    RecordSplitter splitter = {};
  };

  explicit RecordFolder(std::string path);
  static void read_from(const std::string& path, Place& place, std::vector<std::string>& records);

  const std::string path_;
  std::array<Place, kRecordFiles.size()> places_;
};

}  // namespace plumbline::records
