// Loaded before the C library by the compiler. g++ reads gigabytes of small objects in no order,
// and is about a sixth faster if they lie in huge pages. Many kernels give those only to programs
// that ask for them, which g++ does not.
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

void* mmap(void* address, size_t size, int protection, int flags, int file, off_t offset) {
  void* const mapped = (void*)syscall(SYS_mmap, address, size, protection, flags, file, offset);
  if (mapped != MAP_FAILED && (flags & MAP_ANONYMOUS) != 0) madvise(mapped, size, MADV_HUGEPAGE);
  return mapped;
}
