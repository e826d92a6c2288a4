// The part of Mirror that waits for the simulated disk.
//
// Invariants: each request is answered once. While a thread waits, the supervisor keeps none of its
// descriptors, because that would hold its locks after a kill.

#include <fcntl.h>

#include <cerrno>
#include <memory>
#include <utility>

#include "nodes/base/assert.h"
#include "sim/linux/files/mirror.h"

namespace plumbline::supervisor {

void Mirror::on(const file_note::Done& done) {
  const auto waiting = requests_.extract(done.request);
  PLUMB_ASSERT(!waiting.empty(), "an answer without a request");
  waiting.mapped()(done);
}

Mirror::Then Mirror::hold(Thread& thread, Then next) {
  PLUMB_ASSERT(thread.id == program.running_thread, "only the running thread can begin a wait");
  PLUMB_ASSERT(!thread.waits_for_disk, "a thread waits for two answers");
  const Event answered{Event::kNote, static_cast<int>(Note::Topic::kFiles), ++last_request_};
  const auto answer = std::make_shared<file_note::Done>();
  program.scheduler.wait(answered);
  thread.waits_for_disk = true;
  thread.on_wake = [&thread, answer, next = std::move(next)](WokenBy) {
    thread.waits_for_disk = false;
    if (next) next(*answer);
  };
  return [this, answered, answer](const file_note::Done& done) {
    *answer = done;
    program.scheduler.wake(answered);
  };
}

void Mirror::request_sync(const RealFile& file, const file_note::Scope& scope, Then then) {
  const std::uint64_t id = id_of(file);
  if (mapped_.contains(id)) report_changes(id, scope.from, scope.to);
  request(file_note::Sync{target_of(file), scope},
          [this, status = file.status, then = std::move(then)](const file_note::Done& done) {
            if (FileRecord* const record = find_record(status); record && done.has_failed) {
              has_failed_syncs_ = record->has_lost_pages = true;
              tag_all(program, status, kUnseenError);
            }
            then(done);
          });
}

void Mirror::sync(Thread& thread, const RealFile& file, const file_note::Scope& scope,
                  int descriptor) {
  if (!is_on_disk(file)) return;
  const auto check = [this, &thread, descriptor](const file_note::Done& done) {
    const bool may_have_tag = has_failed_syncs_ && descriptor >= 0;
    const RealFile open = may_have_tag ? borrow_file(program, thread, descriptor) : RealFile(-1);
    fail_unless(!take_sync_error(open, done), EIO);
  };
  request_sync(file, scope, hold(thread, check));
}

void Mirror::sync_all(Thread& thread) {
  report_all_pages();
  ask(thread, file_note::SyncAll{});
}

void Mirror::request_eviction(const RealFile& file, Then then) {
  PLUMB_ASSERT(id_of(file) != 0);
  report_pages(file);
  file.record->has_lost_pages = false;
  const auto writable = std::make_shared<Descriptor>(file.reopen(O_WRONLY));
  request(file_note::Evict{id_of(file)},
          [writable, then = std::move(then)](const file_note::Done& done) {
            write_pieces(*writable, done.evicted);
            then(done);
          });
}

}  // namespace plumbline::supervisor
