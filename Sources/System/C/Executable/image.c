// The table of function names is the section `.function_names`, a text in the format of gzip. Each of its lines has an offset
// in hexadecimal, a space, and the name of the function that begins there, or no name where the code ends. The lines are sorted.
#define _GNU_SOURCE
#define ZLIB_CONST
#include "image.h"

#include <fcntl.h>
#include <link.h>
#include <stdalign.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

// The linker defines it.
extern const ElfW(Ehdr) __ehdr_start;

static const bytes nothing;

uintptr_t image_start(void) { return (uintptr_t)&__ehdr_start; }

static size_t padded(size_t size, size_t alignment) { return (size + alignment - 1) / alignment * alignment; }

bytes image_build_id(void) {
  const ElfW(Phdr) *segments = (const void *)(image_start() + __ehdr_start.e_phoff);
  for (const ElfW(Phdr) *segment = segments; segment < segments + __ehdr_start.e_phnum; segment++) {
    if (segment->p_type != PT_NOTE) continue;
    const unsigned char *notes = (const void *)(image_start() + segment->p_vaddr);
    for (size_t next = 0; next + sizeof(ElfW(Nhdr)) <= segment->p_memsz;) {
      const ElfW(Nhdr) *note = (const void *)(notes + next);
      size_t content = padded(next + sizeof *note + note->n_namesz, segment->p_align);
      if (note->n_type == NT_GNU_BUILD_ID && memcmp(note + 1, "GNU", 4) == 0) return (bytes){notes + content, note->n_descsz};
      next = padded(content + note->n_descsz, segment->p_align);
    }
  }
  return nothing;
}

static bytes part(bytes whole, size_t offset, size_t size) {
  return offset <= whole.size && size <= whole.size - offset ? (bytes){whole.start + offset, size} : nothing;
}

static void unmap(bytes memory) {
  if (memory.size > 0) munmap((void *)memory.start, memory.size);
}

static bytes map_own_file(void) {
  int descriptor = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) descriptor = open((const char *)getauxval(AT_EXECFN), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return nothing;
  struct stat status;
  void *start = fstat(descriptor, &status) == 0 ? mmap(NULL, status.st_size, PROT_READ, MAP_PRIVATE, descriptor, 0) : MAP_FAILED;
  close(descriptor);
  if (start == MAP_FAILED) return nothing;

  // The path may lead to a newer release by now. The build ID is in the first segment, which is loaded as it is in the file.
  bytes file = {start, status.st_size};
  bytes id = image_build_id();
  bytes found = part(file, (uintptr_t)id.start - image_start(), id.size);
  if (found.size > 0 && memcmp(found.start, id.start, id.size) == 0) return file;
  unmap(file);
  return nothing;
}

static bytes section(bytes file, const char *name) {
  if (file.size < sizeof(ElfW(Ehdr))) return nothing;
  const ElfW(Ehdr) *header = (const void *)file.start;
  const ElfW(Shdr) *sections = (const void *)part(file, header->e_shoff, header->e_shnum * sizeof *sections).start;
  if (!sections || header->e_shstrndx >= header->e_shnum) return nothing;
  bytes names = part(file, sections[header->e_shstrndx].sh_offset, sections[header->e_shstrndx].sh_size);
  for (const ElfW(Shdr) *next = sections; next < sections + header->e_shnum; next++) {
    bytes found = part(names, next->sh_name, strlen(name) + 1);
    if (found.size > 0 && memcmp(found.start, name, found.size) == 0) return part(file, next->sh_offset, next->sh_size);
  }
  return nothing;
}

// The heap may be damaged or locked, so zlib gets this memory. It needs 7 KiB and a window of 32 KiB.
static struct {
  alignas(max_align_t) unsigned char memory[64 << 10];
  size_t used;
} workspace;

static void *allocate(void *context, unsigned count, unsigned size) {
  size_t start = workspace.used;
  workspace.used += padded((size_t)count * size, alignof(max_align_t));
  return workspace.used <= sizeof workspace.memory ? workspace.memory + start : NULL;
}

static void release(void *context, void *memory) {}

static bytes unpack(bytes packed) {
  // The last field is the unpacked size (RFC 1952).
  uint32_t size;
  if (packed.size < sizeof size) return nothing;
  memcpy(&size, packed.start + packed.size - sizeof size, sizeof size);
  size = le32toh(size);
  unsigned char *start = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (start == MAP_FAILED) return nothing;

  bytes text = {start, size};
  workspace.used = 0;
  z_stream stream = {
      .next_in = packed.start, .avail_in = packed.size, .next_out = start, .avail_out = size, .zalloc = allocate, .zfree = release};
  const int gzip_header = 16;
  if (inflateInit2(&stream, MAX_WBITS + gzip_header) == Z_OK && inflate(&stream, Z_FINISH) == Z_STREAM_END && start[size - 1] == '\n') {
    return text;
  }
  unmap(text);
  return nothing;
}

bytes load_function_names(void) {
  bytes file = map_own_file();
  bytes table = unpack(section(file, ".function_names"));
  unmap(file);
  return table;
}

void unload_function_names(bytes table) { unmap(table); }

bytes function_name(bytes table, uintptr_t offset) {
  bytes name = nothing;
  // A binary search. Both bounds are beginnings of lines.
  for (size_t low = 0, high = table.size; low < high;) {
    size_t line = low + (high - low) / 2;
    while (line > low && table.start[line - 1] != '\n') line--;
    size_t end = line;
    while (table.start[end] != '\n') end++;

    uintptr_t function = 0;
    size_t next = line;
    for (; next < end && table.start[next] != ' '; next++) {
      unsigned char digit = table.start[next];
      function = function * 16 + (digit <= '9' ? digit - '0' : digit - 'a' + 10);
    }
    if (function <= offset) {
      name = part(table, next + 1, next < end ? end - next - 1 : 0);
      low = end + 1;
    } else {
      high = line;
    }
  }
  return name;
}
