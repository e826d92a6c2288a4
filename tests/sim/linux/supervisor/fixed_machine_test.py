"""fixed_machine_test.py SUPERVISE ON_HOSTS COMPILER: programs see the same machine everywhere."""

import shlex
import subprocess
import sys

from supervised import Supervised
from support.containers import forbidding, other_machine
from support.program import SKIPPED, given, main
from support.waiting import SECONDS_MAX

ARCH_SET_CPUID = 0x1012
# ask() returns the features of cpuid(1) and, above them, the result of xgetbv. Data with the bytes
# of cpuid follows it, and same_bytes() has them within another instruction.
CODE = r"""
  .text
  .globl ask, same_bytes, data
ask:
  BEGIN
  push %rbx
  mov $1, %eax
  cpuid
  mov %ecx, %esi
  xor %ecx, %ecx
  xgetbv
  shl $32, %rax
  or %rsi, %rax
  pop %rbx
  ret
  END
same_bytes:
  BEGIN
  xor %eax, %eax
  mov $0xa20f, %eax
  ret
  END
data:
  .byte 0x06, 0x31, 0xc0, 0x0f, 0xa2
  .section .note.GNU-stack, ""
"""
FEATURES = "0x73ed83203"  # with AES and AVX, and without rdrand
USE_LIBRARY = """
import ctypes, signal
signal.signal(signal.SIGSEGV, print)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGSEGV])
code = ctypes.CDLL("./code.so")
code.ask.restype = ctypes.c_long
print(hex(code.ask()), hex(code.same_bytes()), ctypes.string_at(code.data, 5).hex())
print(signal.SIGSEGV in signal.pthread_sigmask(signal.SIG_BLOCK, []))
"""
# ask(leaf, subleaf, words) stores ebx, ecx and edx.
CPUID = """
  .text
  .globl ask
ask:
  BEGIN
  push %rbx
  mov %rdx, %r8
  mov %edi, %eax
  mov %esi, %ecx
  cpuid
  mov %ebx, (%r8)
  mov %ecx, 4(%r8)
  mov %edx, 8(%r8)
  pop %rbx
  ret
  END
  .section .note.GNU-stack, ""
"""
ASK_TOPOLOGY = """
import ctypes, os
def ask(leaf, subleaf=0):
    words = (ctypes.c_uint * 3)()
    ctypes.CDLL("./code.so").ask(leaf, subleaf, words)
    return words
for core in range(4):
    os.sched_setaffinity(0, [core])
    ids = ask(1)[0] >> 24, ask(11)[2]
    print(*ids, ask(1)[0] >> 16 & 255, ask(11, 1)[0], (ask(0x80000008)[1] & 255) + 1)
"""
START = """
  .text
  .globl _start
_start:
  call ask
  push %rax
  mov $1, %eax
  mov $1, %edi
  mov %rsp, %rsi
  mov $8, %edx
  syscall
  mov $60, %eax
  xor %edi, %edi
  syscall
"""
RANDOM_DEVICE = """#include <cstdio>
#include <random>
int main() { std::printf("%u\\n", std::random_device()()); }"""
SHOW_MACHINE = """uname -srvm; cat /proc/cpuinfo /proc/version /proc/filesystems /proc/self/limits \
  /proc/sys/kernel/osrelease /proc/sys/net/core/somaxconn /proc/self/oom_score_adj /proc/self/maps
ulimit -Ha; umask; getconf -a | grep CACHE; LD_SHOW_AUXV=1 /bin/true | grep -v ID:"""
COUNT_PROCESSORS = """nproc; getconf _NPROCESSORS_ONLN; getconf _NPROCESSORS_CONF
grep -c ^processor /proc/cpuinfo; grep -c '^cpu[0-9]' /proc/stat
cat /sys/devices/system/cpu/online; grep Cpus_allowed /proc/self/status
taskset -c 0,2-9 sh -c 'nproc; grep Cpus_allowed /proc/self/status'"""
MAP_LARGE = """
import ctypes, sys
mmap = ctypes.CDLL(None).mmap
mmap.restype = ctypes.c_long
def place(size, flags=0x22, file=-1):
    return mmap(None, ctypes.c_long(size), 1, flags, file, None)
with open(sys.executable) as file:
    first = place((64 << 20) + 4096)
    second = place(64 << 20)
    print(first - second, second - place(64 << 20, 2, file.fileno()), place(2 << 20, 0x40022))
"""


class OnNode(Supervised):
    def run_shell(self, script, under=()):
        return self.output(["sh", "-c", script], under=under)

    def python(self, code, **options):
        return self.run_shell(shlex.join([sys.executable, "-c", code]), **options)

    def build(self, name, code, *flags, has_unwind_table=True):
        begin, end = (".cfi_startproc", ".cfi_endproc") if has_unwind_table else ("", "")
        subprocess.run([given.compiler, "-nostdlib", *flags, "-o", name, "-xassembler", "-"],
                       input=code.replace("BEGIN", begin).replace("END", end), text=True,
                       cwd=self.folder, check=True)

    def test_a_library_sees_the_fixed_processor_also_without_the_trap_of_the_kernel(self):
        for has_unwind_table in (True, False):
            self.build("code.so", CODE, "-shared", has_unwind_table=has_unwind_table)
            before = (self.folder / "code.so").read_bytes()
            for under in ((), forbidding("arch_prctl", ARCH_SET_CPUID)):
                self.assertEqual(self.python(USE_LIBRARY, under=under),
                                 [f"{FEATURES} 0xa20f 0631c00fa2", "True"])
            self.assertEqual((self.folder / "code.so").read_bytes(), before)

    def test_all_ways_count_four_processors(self):
        self.assertEqual(self.run_shell(COUNT_PROCESSORS), [
            "4", "4", "4", "4", "4", "0-3", "Cpus_allowed:\tf", "Cpus_allowed_list:\t0-3",
            "3", "Cpus_allowed:\td", "Cpus_allowed_list:\t0,2-3"])

    def test_lscpu_finds_four_cores_in_one_socket(self):
        self.assertEqual(self.run_shell("lscpu -p=cpu,core,socket | grep -v '^#'"),
                         ["0,0,0", "1,1,0", "2,2,0", "3,3,0"])

    def test_cpuid_counts_four_cores_and_names_that_of_the_thread(self):
        self.build("code.so", CPUID, "-shared")
        self.assertEqual(self.python(ASK_TOPOLOGY), [f"{core} {core} 4 4 4" for core in range(4)])

    def test_openmp_does_not_spin(self):
        lines = self.run_shell("OMP_DISPLAY_ENV=verbose LD_PRELOAD=libgomp.so.1 /bin/true 2>&1")
        self.assertIn("GOMP_SPINCOUNT = '0'", "".join(lines))

    def test_a_static_program_sees_the_fixed_processor(self):
        self.build("static", CODE + START, "-static", "-s", has_unwind_table=False)
        lines = self.run_shell("./static | od -An -tx8", forbidding("arch_prctl", ARCH_SET_CPUID))
        self.assertEqual(int(lines[0], 16), int(FEATURES, 16))

    def test_the_seed_decides_the_random_device_of_cpp(self):
        subprocess.run([given.compiler, "-o", "random", "-xc++", "-", "-lstdc++"],
                       input=RANDOM_DEVICE, text=True, cwd=self.folder, check=True)
        self.assertEqual(self.run_shell("./random"),
                         self.run_shell("./random", forbidding("arch_prctl", ARCH_SET_CPUID)))

    def test_another_processor_kernel_and_shell_change_nothing(self):
        here = self.run_shell(SHOW_MACHINE)
        self.assertEqual(here[0], "Linux 5.0.0 #1 SMP Plumbline x86_64")
        self.assertEqual(self.run_shell(SHOW_MACHINE, other_machine(self.folder)), here)
        self.assertNotRegex("".join(here), r"rdrand|\[vdso|\[vvar|\[vsyscall")

    def test_a_feature_that_the_real_processor_lacks_is_absent(self):
        self.build("code.so", CODE, "-shared")
        lines = self.python(USE_LIBRARY, under=other_machine(self.folder, without="aes"))
        self.assertEqual(int(lines[0].split()[0], 16), int(FEATURES, 16) - (1 << 25))

    def test_other_settings_of_the_kernel_are_absent(self):
        paths = "/proc/sys/kernel/panic /proc/sys/user /sys/kernel /sys/class/net /proc/sys/vm"
        self.assertEqual(self.run_shell(f"for path in {paths}; do test -e $path; echo $?; done"),
                         ["1", "1", "1", "1", "0"])

    def test_large_mappings_are_not_aligned_and_huge_pages_are_absent(self):
        self.assertEqual(self.python(MAP_LARGE), [f"{64 << 20} {64 << 20} -1"])

    def test_proc_has_the_auxiliary_vector_of_the_stack(self):
        self.assertEqual(self.python(
            "import array, ctypes; get = ctypes.CDLL(None).getauxval; get.restype = ctypes.c_long\n"
            "words = array.array('l', open('/proc/self/auxv', 'rb').read())\n"
            "print(len(words), words[:4].tolist() == [33, get(33), 51, 11952])"), ["42 True"])

    def test_limits_are_inherited_and_enforced(self):
        self.assertEqual(self.run_shell(
            "ulimit -n; ulimit -Hn; ulimit -n 20; (ulimit -n 21 2>/dev/null || ulimit -n);"
            "bash -c 'exec 19>&1 && echo low; exec 20>&1' 2>/dev/null || echo high"),
            ["1024", "16384", "20", "low", "high"])


class OnHost(OnNode):
    def test_the_files_of_the_machine_are_on_ext4(self):
        self.assertEqual(self.run_shell("stat -fc %t /usr /proc"), ["ef53", "9fa0"])

    def run_shell(self, script, under=()):
        command = f"1:cd {self.folder}; {script}"
        run = subprocess.run([*under, given.on_hosts, command], text=True,
                             capture_output=True, check=False, timeout=SECONDS_MAX)
        if run.returncode == SKIPPED:
            self.skipTest(run.stderr)
        self.assertEqual(run.returncode, 0, run.stderr)
        return run.stdout.splitlines()


main("supervise", "on_hosts", "compiler")
