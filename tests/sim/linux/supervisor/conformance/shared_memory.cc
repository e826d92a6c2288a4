#include <fcntl.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "tests/sim/linux/supervisor/conformance/case.h"

namespace {

HOST_CASE(segment_has_one_futex_at_two_addresses) {
  static const int segment = shmget(IPC_PRIVATE, 4096, 0600);
  auto* const semaphore = static_cast<sem_t*>(shmat(segment, nullptr, 0));
  SHOW(shmctl(segment, IPC_RMID, nullptr));
  sem_init(semaphore, 1, 0);
  const pid_t child = in_child([] {
    nap();
    sem_post(static_cast<sem_t*>(shmat(segment, nullptr, 0)));
  });
  SHOW(sem_wait(semaphore));
  SHOW(status_of(child));
  shmid_ds status{};
  SHOW(shmctl(segment, IPC_STAT, &status));
  SHOW(status.shm_nattch);
  SHOW(status.shm_cpid == getpid() && status.shm_perm.uid == geteuid());
  SHOW(shmdt(semaphore));
}

HOST_CASE(named_semaphore_wakes_another_process) {
  snprintf(bytes, sizeof bytes, "/conformance-%d", getpid());
  static sem_t* const semaphore = sem_open(bytes, O_CREAT, 0600, 0);
  SHOW(sem_unlink(bytes));
  const pid_t child = in_child([] { SHOW(sem_wait(semaphore)); });
  nap();
  sem_post(semaphore);
  SHOW(status_of(child));
}

// sem_open() maps a temporary file, links it to the name, and removes the temporary one.
HOST_CASE(named_semaphore_is_opened_later) {
  snprintf(bytes, sizeof bytes, "/conformance-%d", getpid());
  const pid_t child = in_child([] {
    for (int naps = 0; naps < 10; ++naps) nap();
    while (sem_open(bytes, 0) == SEM_FAILED) nap();
    sem_post(sem_open(bytes, 0));
  });
  sem_t* const semaphore = sem_open(bytes, O_CREAT, 0600, 0);
  SHOW(status_of(child));
  SHOW(sem_trywait(semaphore));
  SHOW(sem_unlink(bytes));
}

HOST_CASE(mapping_stays_with_the_other_name_of_its_file) {
  const int file = open("first", O_RDWR | O_CREAT, 0600);
  SHOW(ftruncate(file, 1));
  auto* const byte = static_cast<char*>(mmap(nullptr, 1, PROT_WRITE, MAP_SHARED, file, 0));
  close(file);
  SHOW(link("first", "second"));
  SHOW(unlink("first"));
  for (int naps = 0; naps < 10; ++naps) nap();
  *byte = 7;
  SHOW(*text_of("second"));
}

HOST_CASE(semop_waits_times_out_and_is_undone) {
  static const int set = semget(IPC_PRIVATE, 1, 0600);
  static sembuf take{0, -1, SEM_UNDO};
  SHOW(semtimedop(set, &take, 1, &kShort));
  const pid_t child = in_child([] { SHOW(semop(set, &take, 1)); });
  nap();
  semctl(set, 0, SETVAL, 1);
  SHOW(status_of(child));
  SHOW(semctl(set, 0, GETPID) == child);
  SHOW(semop(set, &take, 1));
  pester(SA_RESTART);
  SHOW(semop(set, &take, 1));
  SHOW(semctl(set, 0, IPC_RMID));
}

// A try fails with EINVAL if the removal comes before the wait.
HOST_CASE(semop_learns_of_the_removal) {
  static int set;
  sembuf take{0, -1, 0};
  for (int tries = 0; tries < 100 && errno != EIDRM; ++tries) {
    set = semget(IPC_PRIVATE, 1, 0600);
    in_thread([] { nap(), semctl(set, 0, IPC_RMID); });
    semop(set, &take, 1);
  }
  show("semop", -1);
}

HOST_REFUSED(message_queue, "msgget") {
  SHOW(msgctl(msgget(IPC_PRIVATE, 0600), IPC_RMID, nullptr));
}

// A poll by the supervisor would take the signalfd off the list of ready files.
CASE(epoll_sees_a_signal_from_another_process) {
  const sigset_t signals = block(SIGURG);
  const int set = epoll_create1(0);
  epoll_event event{EPOLLIN, {}};
  epoll_ctl(set, EPOLL_CTL_ADD, signalfd(-1, &signals, 0), &event);
  const pid_t child = in_child([] {
    nap();
    kill(getppid(), SIGURG);
    stay();
  });
  SHOW(epoll_wait(set, &event, 1, -1));
  kill(child, SIGKILL);
}

}  // namespace
