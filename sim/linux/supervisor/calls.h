#pragma once

#include <poll.h>

#include <csignal>
#include <ctime>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/debug/memory_map.h"
#include "sim/linux/supervisor/call_table.h"
#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {

// Each handle function models one family of system calls. It sees the calls whose row in
// call_table.cc names it, and returns false to leave one to the rest of the row. If it neither
// answers nor attempts a call that it takes, the kernel makes the call when the thread runs again.
// Other threads may run before that, unless the call is instant.

// time_calls.cc: clocks and sleeps.
bool handle_time_call(Program& program, Thread& thread, const Call& call);
// As on Linux, a timer ends this much late. Otherwise a loop of tiny sleeps would hardly advance.
inline constexpr Nanos kTimerSlack = 50'000;
// A time at `address` is a timespec, or a timeval if `unit` is 1000.
Nanos load_time(const Thread& thread, Word address, Nanos unit = 1);
void store_time(const Thread& thread, Word address, Nanos time, Nanos unit = 1);
// The deadline for the duration at `address`, and for the time of `clock` there.
std::optional<Nanos> load_timeout(const Program& program, const Thread& thread, Word address,
                                  Nanos unit = 1);
std::optional<Nanos> load_deadline(const Program& program, const Thread& thread, Word address,
                                   int clock);
// What is left of the duration that gave this deadline.
Nanos time_left(const Program& program, Nanos deadline);
bool is_wall_clock(int clock);
// A clock of CPU time in the negative form, which names its thread or process. Others stay.
int absolute_clock(const Program& program, const Thread& thread, int clock);
// REQUIRES: that negative form. Returns 0 if the thread has ended.
Nanos read_cpu_clock(const Program& program, int clock);
// The clock's time minus the scheduler's. It also serves as a check: the thread's call fails for an
// unknown clock, and is refused for a clock of CPU time.
Nanos offset_of(const Program& program, const Thread& thread, int clock);

// timer_calls.cc: alarms, POSIX timers and timerfds.
bool handle_timer_call(Program& program, Thread& thread, const Call& call);
void fire_timers(Program& program);
SignalTimer* find_timerfd(Program& program, const OpenFile& file);

// futex_calls.cc
bool handle_futex_call(Program& program, Thread& thread, const Call& call);
// Whether other processes may have a mapping of this word.
bool is_shared_memory(const Thread& thread, Word address);
// In a fork, whose shared memory has other numbers: lets the threads that wait there find it again.
void follow_shared_futexes(Program& program);
// Before a thread ends: wakes the threads that join it, or wait for its robust mutexes.
void abandon_futexes(Program& program, const Thread& thread);
void abandon_mutexes_of_process(Program& program, ThreadId process);

// file_calls.cc: reads, writes and closes.
bool handle_file_call(Program& program, Thread& thread, const Call& call);
// For any call that blocks like a read or a write of the descriptor in its first argument. After
// the wait, the thread repeats its own call.
void attempt_or_wait(Program& program, Thread& thread, const Call& call, bool is_write);
// For a call that the kernel makes, and after which other threads must try their files again.
void wake_after_call(Program& program, Thread& thread);

// poll_calls.cc: waits for several files, or for a signal.
bool handle_poll_call(Program& program, Thread& thread, const Call& call);
// Waits for Event::kFiles. On a host, the thread sleeps on while none of its `files` is ready.
void wait_for_files(Program& program, Thread& thread, const std::vector<pollfd>& files,
                    std::optional<Nanos> deadline = {});
// For a wait that has just begun, and that SIGSTOP and SIGCONT end with EINTR.
void fail_after_stop(const Program& program, Thread& thread, std::optional<Nanos> deadline);
// A copy of the thread's descriptor, which the caller must close, or -1.
int borrow_descriptor(Program& program, const Thread& thread, int descriptor);

// option_calls.cc: the options and locks of descriptors.
bool handle_option_call(Program& program, Thread& thread, const Call& call);
// After a change of files: ends the wait of each process to which the kernel has sent SIGIO.
void wake_owners_of_files(Program& program);

// socket_calls.cc: sockets, of which only pairs carry bytes.
bool handle_socket_call(Program& program, Thread& thread, const Call& call);
Socket& socket_at(Program& program, const Thread& thread, int descriptor);

// path_calls.cc: calls that look at a path, and change no file.
bool handle_path_call(Program& program, Thread& thread, const Call& call);
// `folder` is a descriptor of the thread, or AT_FDCWD.
std::string absolute_path(const Thread& thread, int folder, const std::string& path);
// The path at `address`, with the kernel's ids.
std::string real_path_at(const Program& program, const Thread& thread, Word address);
// Copies the text into the thread's scratch memory, and returns its address.
Word pass_text(const Thread& thread, const std::string& text);
// On a host: opens or enters `path` of /proc, in place of the argument at `index`.
void open_in_proc(Program& program, Thread& thread, const Call& call, int index,
                  const std::string& path);
void refuse_named_pipe(const Thread& thread, int folder, const std::string& path);

// proc_folder.cc: /proc on a host.
// The plain form of the path, with the program's ids, if it leads into /proc or to cgroups.
std::optional<std::string> path_in_proc(const Program& program, const Thread& thread, int folder,
                                        const std::string& given, bool follows_link);
// Returns a folder that lists the threads of the owner's process, or without one all processes.
std::string list_ids(const Program& program, const Thread* owner);
// The arguments are those of Model::text_in_proc().
std::optional<std::string> text_of_host_file(const Host& host, const Thread* owner,
                                             const std::string& name);

// cgroup_files.cc: the control group of a container.
inline constexpr const char* kCgroupFolder = "/sys/fs/cgroup/";
const std::map<std::string, std::string>& cgroup_files();
bool is_in_cgroups(const Program& program, const std::string& path);
std::optional<std::string> text_of_cgroup_file(const Program& program, const std::string& path);

// machine_files.cc: the files of /proc and /sys that have a model. Others have no text.
std::optional<std::string> text_of_machine_file(const Program& program, const std::string& path);
std::optional<std::string> text_of_thread_file(const Program& program, const Thread& thread,
                                               const std::string& name);
// Whether the path is below /proc/sys or /sys, and the fixed machine has nothing there.
bool is_unknown_setting(const std::string& path);
std::string uuid_line(std::uint64_t bits);
// Of the real /proc/ID/stat; empty if there is no such thread.
std::vector<std::string> stat_fields_of(pid_t thread);
inline constexpr Word kMemoryBytes = Word{4} << 30;  // half of it is free

// process_calls.cc: ids, groups, exits and waits for children.
bool handle_process_call(Program& program, Thread& thread, const Call& call);
// Replaces the real id at `address` by the one that the program knows.
void translate_id_at(const Program& program, const Thread& thread, Word address);

// user_calls.cc, ipc_calls.cc: on a host, pretended users, and System V's memory and semaphores.
bool handle_user_call(Program& program, Thread& thread, const Call& call);
bool is_privileged(const Thread& thread);
bool handle_ipc_call(Program& program, Thread& thread, const Call& call);

// signal_calls.cc: sends signals.
bool handle_signal_call(Program& program, Thread& thread, const Call& call);
// In the name of the kernel. SIGKILL destroys threads.
void signal_process(Program& program, ThreadId process, int signal);
// Sends the signal for the end of a child, and wakes no thread.
void send_notice(const Program& program, const Family::Notice& notice);
// Fills in what SIGCHLD and waitid report about a child that has ended with this status.
void describe_end(const Program& program, siginfo_t& info, ThreadId child, int status);
// These two correct what the kernel has reported about signals; the second, through a signalfd.
void translate_signal(Program& program, siginfo_t& info);
void translate_signal_records(Program& program, const Thread& thread, Word address, Word size);

// machine.cc: random bytes, and what a program can learn about its machine.
bool handle_machine_call(Program& program, Thread& thread, const Call& call);
// Returns the number of bytes written, which is at most 32 MiB.
long write_random(Program& program, Thread& thread, Word address, Word size);
// REQUIRES: the thread has stopped at an exec.
void prepare_executable(Program& program, Thread& thread);
// REQUIRES: the thread has stopped at a system call.
void trap_cpuid(Thread& thread);
// Returns false unless the thread is at rdtsc, rdtscp or cpuid.
bool emulate_instruction(Program& program, Thread& thread);

// kernel_calls.cc: options that Linux 5.0 lacks.
bool handle_kernel_call(Thread& thread, const Call& call);

// limit_calls.cc: limits of resources, and locks of memory.
bool handle_limit_call(Program& program, Thread& thread, const Call& call);
std::string limits_text(const Thread& thread);

// address_space.cc: places mappings, and hides the real processor from their code.
// Makes the thread's mmap, which takes no time, and returns the result.
long attempt_mapping(Program& program, Thread& thread, const Call& call);
// These two are for the mappings of an exec. The first REQUIRES: within before_entry().
void unmap_vdso_of_kernel(Thread& thread, const std::vector<Mapping>& mappings);
void trap_processor_queries(Program& program, const Thread& thread,
                            const std::vector<Mapping>& mappings);
// After int3. Returns false unless that stands for cpuid or xgetbv.
bool answer_processor_query(Thread& thread);
void answer_cpuid(Thread& thread);
// `show` returns the numbers that stat shows for a path, or nothing if no file has it.
using ShowFile = std::function<std::optional<FileKey>(const std::string& path)>;
std::string maps_text(const Thread& thread, const ShowFile& show);

// dispatch.cc: treats a call as its row of the table says.
void dispatch_call(Program& program, Thread& thread, const Call& call);
// These two name a difference from Linux in the log, for calls that many programs can do without.
void fail_and_log(Program& program, Thread& thread, int error, const Stopped& refusal);
void warn_once(Program& program, const std::string& text);

}  // namespace plumbline::supervisor
