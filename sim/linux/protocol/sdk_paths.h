#pragma once

#include <string>
#include <vector>

// Where the programs of a host find what the SDKs of Antithesis expect.
namespace plumbline::supervisor {

// Below kHostsFolder, which each host sees.
inline constexpr const char* kSdkFolder = "/run/plumbline-hosts/sdk";
inline constexpr const char* kRecordsPath = "/run/plumbline-hosts/sdk/sdk.jsonl";
inline constexpr const char* kSdkLibraryPath = "/run/plumbline-hosts/sdk/libvoidstar.so";
inline constexpr const char* kStopFaultsPath = "/run/plumbline-hosts/sdk/stop-faults";

// A Maelstrom node sees the folders of the machine, so this is one that each machine has. The files
// for records exist only for an open that writes.
inline constexpr const char* kRecordsFolderOfNode = "/dev";

// The SDKs name the first path, and a dynamic loader tries the second one before it.
inline bool names_sdk_library(const std::string& path) {
  return path == "/usr/lib/libvoidstar.so" || path == "/lib/libvoidstar.so";
}

// Each command gets these.
inline std::vector<std::string> sdk_variables() {
  return {std::string("ANTITHESIS_OUTPUT_DIR=") + kSdkFolder,
          std::string("ANTITHESIS_SDK_LOCAL_OUTPUT=") + kRecordsPath,
          std::string("ANTITHESIS_STOP_FAULTS=") + kStopFaultsPath};
}

}  // namespace plumbline::supervisor
