#pragma once

#include "sim/linux/threads/program.h"

// The path for records, to which SDKs and scripts write their assertions.
//
// The SDKs truncate it at each start, and so would erase each other's records. Each open for
// writing therefore gives a new file. The kernel makes the writes, of whatever kind. The supervisor
// reads the bytes and erases them, so it needs no offset, and the files take no memory.
//
// Invariant: the bytes of a file are taken before the next call that stops can destroy them.
namespace plumbline::supervisor {

// Creates kSdkFolder with its files. REQUIRES: kHostsFolder is mounted.
void create_sdk_folder();

// Like the functions of calls.h, and before all of them.
bool handle_record_call(Program& program, Thread& thread, const Call& call);

// Sends the records of the files that the program has opened. Call it whenever a thread has run.
void take_records(Program& program);
// Also those of a file that has got into kSdkFolder in another way, as by a rename, and the
// unfinished ones of closed files. Call it at the end of a process and of a step.
void take_all_records(Program& program);

}  // namespace plumbline::supervisor
